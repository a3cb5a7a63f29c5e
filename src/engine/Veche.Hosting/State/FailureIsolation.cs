using System.Buffers.Binary;
using System.Text;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;

namespace Veche.Hosting;

/// <summary>
/// Runs the <see cref="FailureDriver"/> on threads and connections. A call has an entry's index (8 bytes) and whether the callee is to append a skip (1). One
/// more byte marks an operator's order. It is answered with a <see cref="FailureReport"/>. Thread-safe.
/// </summary>
internal sealed class FailureIsolation(ReplicaHost host, FailureDriver driver, HostLog log, Lifetime life) : IEngineCalls
{
    private const int MaxPauseMs = 256;
    private const int LongCommandSeconds = 30;

    private readonly Lock _lock = new();

    /// <summary>The entry that the thread that applies waits before; 0 for none.</summary>
    private long _awaitedIndex;

    /// <summary>Set once the members have had the time to skip the entry themselves, so that a bad input fails no health check.</summary>
    private StuckEntry? _shown;

    /// <summary>The batch that the state machine has not returned from, and since when it is seen at <see cref="_runningIndex"/>.</summary>
    private (IStateMachine StateMachine, List<Entry> Entries, long SinceNs)? _running;
    private long _runningIndex;

    public ReadOnlySpan<byte> Magic => "\0veche.failures.1\0"u8;

    public StuckEntry? Stuck => Locked(() => driver.Stuck?.Entry.Index == _shown?.Index ? _shown : null) ?? Locked(DescribeRunning);

    public bool IsHalfChanged => Locked(() => driver.IsHalfChanged);

    /// <summary>Called by the loop. True when the thread that applies can go on.</summary>
    public bool Stepped(ReplicaOutput output, RaftCore core)
    {
        using Lock.Scope locked = _lock.EnterScope();
        driver.Stepped(output, core);
        bool isReleased = _awaitedIndex > 0 && !driver.MustWaitAt(_awaitedIndex);
        _awaitedIndex = isReleased ? 0 : _awaitedIndex;
        return isReleased;
    }

    /// <summary>Applies as much of a batch as can be, and drops the rest from it. When nothing is left, <see cref="Stepped"/> tells when to try again.</summary>
    public void Apply(IStateMachine stateMachine, List<Entry> entries, ApplyBatch batch, Action<ApplyBatch> apply)
    {
        lock (_lock)
        {
            driver.Prepare(batch);
            _awaitedIndex = batch.Count == 0 ? entries[0].Index : 0;
            _running = (stateMachine, entries, host.Clock.NowNs);
            _runningIndex = entries[0].Index;
        }

        try
        {
            if (batch.Count > 0)
            {
                apply(batch);
            }
        }
        catch (StateMachineFailedException failure) when (failure.IsOfHandler)
        {
            using Lock.Scope locked = _lock.EnterScope();
            driver.Threw(entries, batch, failure, host.Clock.NowNs);
            _awaitedIndex = failure.At.Index;
            StuckCommand stuck = driver.Stuck!;
            _ = Task.Run(() => ResolveAsync(stuck));
        }
        finally
        {
            using Lock.Scope locked = _lock.EnterScope();
            _running = null;
        }
    }

    /// <inheritdoc cref="FailureDriver.Applied"/>
    public string? Applied(List<Entry> entries) => Locked(() => driver.Applied(entries));

    /// <summary>Notes which command is running. A batch of many commands may take long although none of them does.</summary>
    public void Sweep()
    {
        using Lock.Scope locked = _lock.EnterScope();
        if (_running is { } running && running.StateMachine.Applied.Index + 1 is var index && index != _runningIndex)
        {
            (_running, _runningIndex) = (running with { SinceNs = host.Clock.NowNs }, index);
        }
    }

    /// <inheritdoc cref="Archive.SkippedEntries.Mark"/>
    public void MarkSkipped(List<Entry> entries)
    {
        using Lock.Scope locked = _lock.EnterScope();
        Archive.SkippedEntries.Mark(entries, driver.Skips);
    }

    public void Installed(long index)
    {
        using Lock.Scope locked = _lock.EnterScope();
        driver.Installed(index);
    }

    public byte[] Answer(MemberId from, Stream request)
    {
        using var reader = new BinaryReader(request);
        long index = reader.ReadInt64();
        if (reader.ReadBoolean() && Locked(() => driver.MayAppend(index, host.Context)))
        {
            host.Append(SkipLog.EntryFor(index), host.Status.Term);
        }

        if (request.ReadByte() > 0)
        {
            Locked(() => Abandon(index));
        }

        FailureReport report = Locked(() => driver.Report(index, host.Clock.NowNs));
        if (report.Fate == EntryFate.Applied && (life.Failure is not null || host.Status.Trust != StateTrust.Trusted))
        {
            return FailureReport.AppliedInDoubt.ToBytes();
        }

        return (life.Failure is not null && report.Fate == EntryFate.Behind ? new FailureReport(EntryFate.Absent) : report).ToBytes();
    }

    public async Task SkipAsync(long index, CancellationToken cancellationToken)
    {
        long deadlineNs = host.Clock.NowNs + (host.Options.RequestTimeoutMs * 1_000_000L);
        StuckCommand? stuck = Locked(() => driver.Stuck?.Entry.Index == index ? driver.Stuck : DescribeRunning()?.Index == index ? Abandon(index) : null);
        bool isOrdered = false;
        for (int pauseMs = 1; !Locked(() => driver.Skips.IsCommitted(index) || stuck?.IsSkipped == true); pauseMs = Math.Min(2 * pauseMs, MaxPauseMs))
        {
            if (stuck is null)
            {
                throw new InvalidOperationException($"This member is not stuck at entry {index}. Nothing was skipped.");
            }

            string? obstacle = await AttemptAsync(stuck, isOrdered: true).WaitAsync(cancellationToken).ConfigureAwait(false);
            isOrdered |= obstacle is null || Locked(() => driver.Skips.Has(index) || stuck.IsSkipped);
            if (!isOrdered)
            {
                throw new InvalidOperationException($"Entry {index} was not skipped. {obstacle}.");
            }

            if (host.Clock.NowNs >= deadlineNs || life.IsStopping)
            {
                throw new OutcomeUnknownException($"no leader has committed the skip of entry {index} yet; call again");
            }

            await Pause.ForAsync(pauseMs, cancellationToken).ConfigureAwait(false);
        }
    }

    private static StuckEntry Describe(Entry entry, Exception thrown, string advice)
    {
        ReadOnlyMemory<byte> content = entry.Data[CommandHeader.Length..];
        string name = "$bytes";
        if (CommandEnvelope.TryRead(content.Span, out CommandEnvelope command))
        {
            name = command.Name.IsEmpty ? "$activation" : Encoding.UTF8.GetString(command.Name);
            content = content[command.Head.Length..];
        }

        return new StuckEntry(entry.Index, name, content, thrown, advice);
    }

    /// <summary>A handler that is still running could answer its caller after the skip. Null when none is running at that entry.</summary>
    private StuckCommand? Abandon(long index)
    {
        if (_running is not ({ Unwrapped: TypedStateMachine code }, var entries, _) || index <= 0 || !code.TryAbandon(index))
        {
            return null;
        }

        Entry entry = entries.Find(entry => entry.Index == index);
        var failure = new StateMachineFailedException(code.GetType(), entry.Position, TypedStateMachine.Abandonment());
        StuckCommand stuck = driver.Abandoned(entry, failure, host.Clock.NowNs);
        _ = Task.Run(() => ResolveAsync(stuck));
        return stuck;
    }

    private StuckEntry? DescribeRunning()
    {
        Sweep();
        if (_running is not var (_, entries, sinceNs) || host.Clock.NowNs - sinceNs < LongCommandSeconds * 1_000_000_000L)
        {
            return null;
        }

        const string Advice = "It is still running. If it cannot end, skip the entry, then kill and restart each member";
        return entries.Find(entry => entry.Index == _runningIndex) is { Kind: EntryKind.Command, Data.Length: >= CommandHeader.Length } running
            ? Describe(running, new TimeoutException($"No command was answered for {LongCommandSeconds} seconds."), Advice)
            : null;
    }

    private async Task ResolveAsync(StuckCommand stuck)
    {
        // The skip may have been committed while the handler ran.
        host.WakeLoop();
        string? logged = null;
        for (int pauseMs = 2; !life.IsStopping && life.Failure is null && Locked(() => driver.Stuck == stuck); pauseMs = Math.Min(2 * pauseMs, MaxPauseMs))
        {
            string advice = await AttemptAsync(stuck, isOrdered: false).ConfigureAwait(false) ?? "The leader is asked to skip it";
            if (advice != logged && Locked(() => driver.IsOverdue(stuck, host.Clock.NowNs)))
            {
                Exception thrown = stuck.Failure.InnerException!;
                log.EntryIsStuck(logged is null ? thrown : null, Locked(() => _shown = Describe(stuck.Entry, thrown, advice)));
                logged = advice;
            }

            await Pause.ForAsync(pauseMs, life.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns why it has not asked the leader for a skip; null when it has.</summary>
    private async Task<string?> AttemptAsync(StuckCommand stuck, bool isOrdered)
    {
        MemberId[] others = host.Context.Others;
        FailureReport[] reports = await Task.WhenAll(others.Select(other => ReportOfAsync(other, stuck, isOrdered))).ConfigureAwait(false);
        stuck.OriginHasThisBuild = host.Activator?.Peers.HasThisBuild(stuck.Origin) == true;
        string? obstacle = Locked(() => driver.Obstacle(stuck, others.Zip(reports).ToDictionary(), host.Context, isOrdered));
        if (obstacle is null)
        {
            await AskAsync(host.Context.Leader, stuck.Entry.Index, appends: true, isOrdered).ConfigureAwait(false);
        }
        else if (host.Status.Trust != StateTrust.Reseeding && Locked(() => driver.TakesState(stuck, reports, host.Clock.NowNs)))
        {
            // Not marked on disk: this state is only behind, so a restart with a fix can go on from it.
            log.TakesState(stuck.Failure.InnerException, stuck.Entry.Index);
            host.Distrust($"it cannot apply entry {stuck.Entry.Index}");
        }

        return obstacle;
    }

    private Task<FailureReport> ReportOfAsync(MemberId member, StuckCommand stuck, bool isOrdered)
    {
        Task<FailureReport> asked = HearAsync();
        return isOrdered || Locked(() => driver.Awaits(member, stuck, host.Clock.NowNs)) ? asked : Task.FromResult(new FailureReport(EntryFate.Behind));

        async Task<FailureReport> HearAsync()
        {
            FailureReport report = await AskAsync(member, stuck.Entry.Index, appends: false, isOrdered).ConfigureAwait(false);
            using Lock.Scope locked = _lock.EnterScope();
            driver.Heard(member, report);
            return report;
        }
    }

    private async Task<FailureReport> AskAsync(MemberId member, long index, bool appends, bool isOrdered)
    {
        byte[] start = [.. Magic, EngineCalls.AnswerMark];
        byte[] request = [.. Magic, .. new byte[sizeof(long)], Convert.ToByte(appends), Convert.ToByte(isOrdered)];
        BinaryPrimitives.WriteInt64LittleEndian(request.AsSpan(Magic.Length), index);
        using Deadline limit = host.Clock.Limit(host.Options.ElectionTimeoutMs);
        try
        {
            ReadOnlyMemory<byte> answer = await host.CallAsync(member, request, limit.Token).ConfigureAwait(false);
            bool isReport = answer.Span.StartsWith(start) && !answer.Span.SequenceEqual(request);
            return FailureReport.Read(isReport ? answer.Span[start.Length..] : default);
        }
        catch (RefusedException refused) when (refused.Reason == RefusalReason.Unreachable)
        {
            return new FailureReport(host.IsConnected(member) ? EntryFate.DoesNotIsolate : EntryFate.Absent);
        }
        catch (Exception exception) when (exception is RefusedException or OperationCanceledException)
        {
            return new FailureReport(EntryFate.Behind);
        }
    }

    private T Locked<T>(Func<T> call)
    {
        using Lock.Scope locked = _lock.EnterScope();
        return call();
    }
}
