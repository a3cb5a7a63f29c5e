using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Writes;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>Compacts by the schedule, while this member leads.</summary>
internal sealed class AutoCompactor(MemberContext member, ServerLog log, Proposals proposals) : IAsyncDisposable
{
    /// <summary>A schedule that looks more often keeps no notes on disk. After a restart, the first look comes after this time.</summary>
    private static readonly TimeSpan SoonAfterRestart = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public void Start()
    {
        long started = member.Clock.Time.GetTimestamp();
        if (CompactionSchedule.Of(member.Options.AutoCompaction) is { } schedule)
        {
            bool keepsNotes = !member.Options.Memory && schedule.Interval > SoonAfterRestart;
            List<(TimeSpan At, long Revision)>? notes = keepsNotes ? CompactionNotes.Read(member.Options.DataDirectory) : null;
            notes?.ForEach(schedule.Notes.Enqueue);
            TimeSpan before = notes is [.., var last] ? last.At : TimeSpan.Zero;
            var timer = new PeriodicTimer(notes is null ? schedule.Interval : SoonAfterRestart, member.Clock.Time);
            _running = Task.Run(() => RunAsync(schedule, timer, keepsNotes, () => before + member.Clock.Time.GetElapsedTime(started)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync(CompactionSchedule schedule, PeriodicTimer ticks, bool keepsNotes, Func<TimeSpan> clock)
    {
        using PeriodicTimer timer = ticks;
        void Keep() => _ = keepsNotes && CompactionNotes.TryWrite(member.Options.DataDirectory, schedule.Notes);
        try
        {
            Keep();
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                if (timer.Period != schedule.Interval)
                {
                    timer.Period = schedule.Interval;
                }

                // A standby compacts when its source does.
                bool decides = member.Host.Status.Role == Raft.Role.Leader && member.Guard.Reason is null && member.Standby.IsPrimary;
                if (schedule.Look(clock(), member.Store.CurrentRevision, decides) is { } revision
                    && await CompactAsync(revision).ConfigureAwait(false))
                {
                    schedule.Done(clock(), revision);
                }

                Keep();
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops, and the time since the last look counts after its restart.
            schedule.Look(clock(), member.Store.CurrentRevision, leads: false);
            Keep();
        }
    }

    private async Task<bool> CompactAsync(long revision)
    {
        try
        {
            await proposals.ProposeAsync<CompactionResponse>(
                new Command { Compact = new CompactionRequest { Revision = revision }, Caller = new Caller { IsMember = true } },
                _stop.Token).ConfigureAwait(false);
            log.Compacted(revision);
            return true;
        }
        catch (RpcException exception)
        {
            if (exception.Status.Detail == StoreErrors.Compacted.Message)
            {
                // Somebody was faster, which is as good.
                return true;
            }

            log.CompactionFailed(revision, exception.Status.Detail);
            return false;
        }
    }
}
