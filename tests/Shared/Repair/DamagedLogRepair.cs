using Veche.Log;

namespace Veche.Hosting.Tests;

/// <summary>The steps of a log's repair, one at a time, on the directory of a stopped member.</summary>
internal static class DamagedLogRepair
{
    /// <summary>
    /// Renames the log to <c>damaged-*</c> in the same directory, and creates a new one. Changes nothing when that is unsafe. May be called again after a
    /// crash.
    /// </summary>
    /// <param name="options">The options that the member starts with.</param>
    /// <returns>The last term in which the member may have acknowledged entries that it has lost.</returns>
    /// <exception cref="HostStartException">The log cannot be repaired; the message says why and what to do.</exception>
    public static long Begin(ReplicaHostOptions options)
    {
        try
        {
            using var disk = new RealDisk(DirectoryOf(options));
            return LogRepair.Begin(disk, OpenedStorage.LogOptionsOf(options));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new HostStartException(exception.Message, exception);
        }
    }

    /// <summary>
    /// True when a repair was begun and the state that went with the damaged log is still to be emptied: <see cref="Begin"/> must be called again,
    /// then <see cref="StateIsEmpty"/>.
    /// </summary>
    /// <exception cref="HostStartException">The record of the repair cannot be read.</exception>
    public static bool AwaitsEmptyState(ReplicaHostOptions options)
    {
        try
        {
            if (!Directory.Exists(DirectoryOf(options)))
            {
                return false;
            }

            using var disk = new RealDisk(DirectoryOf(options));
            return LogRepair.Read(disk).Phase == RepairPhase.Begun;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new HostStartException(exception.Message, exception);
        }
    }

    /// <summary>Records that the state machine was emptied, so the member may start.</summary>
    public static void StateIsEmpty(ReplicaHostOptions options)
    {
        using var disk = new RealDisk(DirectoryOf(options));
        LogRepair.StateIsEmpty(disk);
    }

    private static string DirectoryOf(ReplicaHostOptions options) =>
        options.DataDirectory ?? throw new ArgumentException("A member that keeps nothing on disk has nothing to repair.", nameof(options));
}
