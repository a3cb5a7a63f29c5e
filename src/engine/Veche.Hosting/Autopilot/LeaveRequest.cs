using Veche.Replica.Autopilot;
using Veche.Replica.Storage;

namespace Veche.Hosting;

/// <summary>Asks the process that runs on a data directory to give up its side of a fork. A file carries that, since the member may have no quorum.</summary>
internal static class LeaveRequest
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <returns>False when the member stays, because it sees no other history.</returns>
    /// <exception cref="IOException">The directory is not that of a member with autopilot.</exception>
    /// <exception cref="OperationCanceledException">The request is withdrawn.</exception>
    public static async Task<bool> SendAsync(string directory, CancellationToken cancellationToken)
    {
        var files = new AutopilotFiles(DataFiles.OfServer(directory));
        if (files.Load() is not { Phase: AutopilotPhase.Member } before)
        {
            throw new IOException($"{directory} is not the data directory of a member with autopilot");
        }

        files.IsAskedToLeave = true;
        try
        {
            while (files.IsAskedToLeave)
            {
                await Task.Delay(PollInterval, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            files.IsAskedToLeave = false;
        }

        return files.Load() is not { Phase: AutopilotPhase.Member } after || after.Id != before.Id;
    }
}
