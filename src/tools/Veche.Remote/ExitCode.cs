namespace Veche.Remote;

/// <summary>What commands end with. Scripts decide by them: docs/cli.md has the table.</summary>
internal static class ExitCode
{
    public const int Done = 0;

    /// <summary>The cluster refused, or what was asked for is not so.</summary>
    public const int Refused = 1;

    /// <summary>The command line cannot be understood; nothing was done.</summary>
    public const int Usage = 2;

    /// <summary>A write was sent, and nobody knows whether it happened.</summary>
    public const int OutcomeUnknown = 3;

    /// <summary><c>veche audit</c> and <c>veche backup</c>: there is no trail or archive, or what there is does not belong together.</summary>
    public const int NothingToVerify = 3;

    /// <summary>No endpoint answered in time; nothing happened.</summary>
    public const int Unreachable = 4;

    /// <summary>Who asks is not known, or may not.</summary>
    public const int NotAllowed = 5;
}

/// <summary>What the commands end with that judge something: <c>check</c>, <c>drill</c>, <c>explore</c> and <c>sim</c>.</summary>
internal static class JudgeExitCode
{
    /// <summary>It holds.</summary>
    public const int Holds = 0;

    /// <summary>It does not.</summary>
    public const int Violated = 1;

    /// <summary>Nobody can tell: there was nothing to judge, or not enough time or memory.</summary>
    public const int Unknown = 2;

    /// <summary>The input or the command line cannot be read. That is no verdict.</summary>
    public const int BadInput = 3;
}

/// <summary>Ends a command.</summary>
/// <param name="code">An <see cref="ExitCode"/>.</param>
/// <param name="message">What is wrong and what to do next, for a person.</param>
internal sealed class CommandFailedException(int code, string message) : Exception(message)
{
    public int Code => code;

    /// <summary>What the member answered, if this explains a refusal.</summary>
    public Grpc.Core.Status? Refusal { get; init; }
}
