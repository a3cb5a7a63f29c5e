using Microsoft.Extensions.Options;

namespace Veche.Embedding;

/// <summary>Says at the start of the application which setting makes no sense, and where to set it.</summary>
internal sealed class ReplicaSettingsCheck : IValidateOptions<ReplicaSettings>
{
    /// <summary>Where configuration has the settings of a replica.</summary>
    public static string SectionOf(string? name) => string.IsNullOrEmpty(name) ? "Replica" : $"Replica:{name}";

    public ValidateOptionsResult Validate(string? name, ReplicaSettings options)
    {
        try
        {
            options.ToOptions();
            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException exception)
        {
            bool isNamed = !string.IsNullOrEmpty(name);
            return ValidateOptionsResult.Fail(
                $"The replica{(isNamed ? $" '{name}'" : string.Empty)} cannot be started as it is set: {exception.Message} "
                + $"Settings come from the configuration section {SectionOf(name)} and from {(isNamed ? $"AddKeyedReplica(\"{name}\", …)" : "AddReplica(…)")}.");
        }
    }
}
