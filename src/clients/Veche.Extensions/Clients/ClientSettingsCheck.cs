using Microsoft.Extensions.Options;

namespace Veche.Extensions;

/// <summary>Says at the start what a client would say when it is first used, and where to set it.</summary>
internal sealed class ClientSettingsCheck : IValidateOptions<VecheClientSettings>
{
    public ValidateOptionsResult Validate(string? name, VecheClientSettings options)
    {
        try
        {
            options.ToOptions().Validate();
            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException exception)
        {
            bool isNamed = !string.IsNullOrEmpty(name);
            return ValidateOptionsResult.Fail(
                $"{(isNamed ? $"The Veche client '{name}'" : "The Veche client")} cannot be used as it is set: {exception.Message} "
                + $"Settings come from the configuration section {ClientSection.Of(name)} and from {(isNamed ? $"AddKeyedVecheClient(\"{name}\", …)" : "AddVecheClient(…)")}.");
        }
    }
}
