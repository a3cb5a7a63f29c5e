namespace Veche.Proxy.Options;

/// <summary>One flag of a command.</summary>
/// <param name="Name">Without the dashes.</param>
/// <param name="Kind">What its value is, for the help text; empty for a switch.</param>
/// <param name="Default">The value when it is not given, as text.</param>
/// <param name="Help">What it does, in one line.</param>
internal sealed record Flag(string Name, string Kind, string Default, string Help)
{
    public bool IsSwitch => Kind.Length == 0;
}
