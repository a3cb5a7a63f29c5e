using System.Globalization;
using Veche.Remote;
using Veche.Server.Options;

namespace Veche.Cli.Client;

/// <summary>How long a command waits: a duration such as 500ms or 1h30m, or a bare number of seconds. More than 24 days counts as 24 days.</summary>
internal static class Timeouts
{
    /// <param name="text">As given.</param>
    /// <param name="option">Its option, for the message.</param>
    /// <exception cref="CommandFailedException">It is no positive duration.</exception>
    public static TimeSpan Parse(string text, string option)
    {
        string withUnit = decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out _) ? text + "s" : text;
        return !Durations.TryParse(withUnit, out TimeSpan timeout) || timeout == TimeSpan.Zero
            ? throw new CommandFailedException(ExitCode.Usage, $"{option} '{text}' is not a positive duration such as 500ms or 5s{Durations.Cause(withUnit)}")
            : timeout < Durations.MaxTimer ? timeout
            : Durations.MaxTimer;
    }
}
