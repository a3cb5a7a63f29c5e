namespace Veche.Lab.Scripts;

/// <summary>After the last step, and once the script's open requests have ended, everything is repaired that is not lost for good.</summary>
/// <param name="TimeNs">When.</param>
/// <param name="OpenRequests">How many requests of the script were still open after the last step, and were waited for.</param>
/// <param name="Text">What was repaired.</param>
internal sealed record FinalRepair(long TimeNs, int OpenRequests, string Text)
{
    internal static readonly FinalRepair None = new(0, 0, string.Empty);
}
