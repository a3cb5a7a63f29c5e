namespace Veche.Extensions;

/// <summary>Where configuration has the settings of a client.</summary>
internal static class ClientSection
{
    public static string Of(string? name) => string.IsNullOrEmpty(name) ? "Veche" : $"Veche:{name}";
}
