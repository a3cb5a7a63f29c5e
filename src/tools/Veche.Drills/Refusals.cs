using Veche.Remote;

namespace Veche.Drills;

internal static class Refusals
{
    /// <summary>The drill cannot be run as it was asked for.</summary>
    public static CommandFailedException Refusal(string why) => new(JudgeExitCode.BadInput, why);
}
