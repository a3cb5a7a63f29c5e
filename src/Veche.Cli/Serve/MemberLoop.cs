using Veche.Cli.Logging;
using Veche.Cli.Memory;
using Veche.Hosting;
using Veche.Hosting.Threads;
using Veche.Server;
using Veche.Server.Http;
using Veche.Server.Options;

namespace Veche.Cli.Serve;

/// <summary>
/// Runs a member until it is told to stop; one that cannot restart on a full volume, or has stopped at a disk quota, is started again when there is space.
/// With autopilot, one that was removed starts again as a spare.
/// </summary>
internal sealed class MemberLoop(ServerOptions options, ServerLogging log) : IDisposable
{
    private readonly ServiceManager _manager = new(Environment.GetEnvironmentVariable);

    private bool _hasRun;

    /// <returns>What the process ends with.</returns>
    /// <param name="stop">Ends when the member is to stop.</param>
    /// <param name="stopping">Cancelled then.</param>
    public async Task<int> RunAsync(Task stop, CancellationToken stopping)
    {
        bool hasData = FullVolume.HasData(options);
        Exception? reason = await RunPastRemovalsAsync(stop, stopping).ConfigureAwait(false);
        while ((_hasRun || hasData) && reason is not null && (FullVolume.PreventedStart(reason) || UsedUpQuota.IsReason(reason)))
        {
            await Console.Error.WriteLineAsync($"veche: {reason.Message}. The member waits for space, and then resumes").ConfigureAwait(false);
            try
            {
                Task waiting = WaitingProbes.WhileAsync(
                    options, "this process waits for disk space", token => Task.WhenAny(stop, FullVolume.WaitForSpaceAsync(options, token)), stopping);
                await _manager.KeepAliveAsync(waiting).ConfigureAwait(false);
            }
            catch (ServerStartException exception)
            {
                reason = exception;
                break;
            }
            catch (OperationCanceledException)
            {
                return 0;
            }

            if (stop.IsCompleted || stopping.IsCancellationRequested)
            {
                return 0;
            }

            reason = await RunPastRemovalsAsync(stop, stopping).ConfigureAwait(false);
        }

        // As etcd: a member that was removed has nothing left to do, and that is no failure.
        if (reason is null or MemberExpelledException { Verdict: PeerVerdict.Removed })
        {
            return 0;
        }

        log.Ended(reason.Message);
        return 1;
    }

    public void Dispose() => _manager.Dispose();

    private async Task<Exception?> RunPastRemovalsAsync(Task stop, CancellationToken stopping)
    {
        Exception? reason;
        do
        {
            reason = await RunOnceAsync(options, stop, stopping).ConfigureAwait(false);
        }
        while (options.Autopilot is not null && !stop.IsCompleted && reason is MemberExpelledException or { InnerException: MemberExpelledException });
        return reason;
    }

    /// <returns>Why it has stopped by itself, or did not start; null when it was told to stop.</returns>
    private async Task<Exception?> RunOnceAsync(ServerOptions settings, Task stop, CancellationToken stopping)
    {
        VecheServer server;
        try
        {
            Task<VecheServer> started = VecheServer.StartAsync(settings, log.Factory, stopping);
            UrgentThread.GoBack();
            await (settings.Autopilot is null ? started : _manager.KeepAliveAsync(started)).ConfigureAwait(false);
            server = await started.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Told to stop while it was still asking the cluster that it joins.
            return null;
        }
        catch (ServerStartException exception)
        {
            return exception;
        }

        _hasRun = true;
        await using (server.ConfigureAwait(false))
        {
            _ = StartMemory.GiveBackSoonAsync();
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            Task following = _manager.FollowAsync(server, ending.Token);
            Task ended = await Task.WhenAny(stop, server.Failure).ConfigureAwait(false);
            await ending.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(false);
            if (ended == server.Failure)
            {
                return await server.Failure.ConfigureAwait(false);
            }

            _manager.TellStopping();
            await server.StopAsync().ConfigureAwait(false);
            return null;
        }
    }
}
