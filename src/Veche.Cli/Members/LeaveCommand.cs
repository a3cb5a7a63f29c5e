using System.CommandLine;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary><c>veche autopilot leave</c>.</summary>
internal static class LeaveCommand
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    public static Command Create()
    {
        var directory = new Option<string>("--data-dir") { Description = "The data directory of a running member, also of an embedded one.", Required = true };
        return new Command("leave", "After a fork, make a local member abandon its history. It keeps a copy of its data, and becomes a spare.") { directory }
            .Does((context, cancellationToken) => RunAsync(context, context.Parsed.GetRequiredValue(directory), cancellationToken));
    }

    private static async Task RunAsync(ClientContext context, string directory, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(context.Parsed.GetResult(ConnectionOptions.Timeout) is { Implicit: false } ? context.Connection.Settings.Timeout : DefaultTimeout);
        try
        {
            if (!await Hosting.LeaveRequest.SendAsync(directory, limit.Token).ConfigureAwait(false))
            {
                throw new CommandFailedException(ExitCode.Refused, "the member stays: it sees no other history now, or its log says why it cannot leave");
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Refused, exception.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Unreachable, $"no member has answered in {directory}. Start it, and try again");
        }

        context.Output.WriteLine($"the member leaves, and moves its data to {Path.Combine(directory, "removed-*")}");
    }
}
