using Veche.Remote;

namespace Veche.Cli.Client;

/// <summary>Asks the operator before a change.</summary>
internal static class Confirmation
{
    /// <param name="error">Where the question goes.</param>
    /// <param name="question">With its question mark.</param>
    /// <param name="withoutTerminal">What to do instead, as a sentence.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="CommandFailedException">There is no terminal.</exception>
    public static async Task<bool> AskAsync(TextWriter error, string question, string withoutTerminal, CancellationToken cancellationToken)
    {
        if (Console.IsInputRedirected || !ReferenceEquals(error, Console.Error))
        {
            throw new CommandFailedException(ExitCode.Refused, $"nothing was changed: there is no terminal to confirm at. {withoutTerminal}");
        }

        await error.WriteAsync($"{question} Type yes: ").ConfigureAwait(false);
        string? answer = await Task.Run(Console.ReadLine, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        return string.Equals(answer?.Trim(), "yes", StringComparison.OrdinalIgnoreCase);
    }
}
