using System.Diagnostics.CodeAnalysis;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Hosting;

/// <summary>
/// Compares the states of members whose state machine does not do that itself. The leader puts a check into the log, each member hashes its state there and
/// tells the others, and <see cref="Quarantine{TCursor}"/> decides.
/// </summary>
internal sealed class StateAgreement(ReplicaHost host, IStateMachine stateMachine, OpenedStorage storage, HostLog log, Lifetime life) : IEngineCalls
{
    /// <summary>An empty file. A member that restarts before its repair must not serve the state either.</summary>
    public const string FileName = "state-differs";

    /// <summary>The pause after a check is at least this many times as long as hashing took.</summary>
    private const int PauseFactor = 100;

    private const long AskAgainNs = 1_000_000_000;

    /// <summary>Members of an earlier version never answer, nor do those that are down.</summary>
    private const long FirstVerdictNs = 5_000_000_000;

    private readonly Lock _lock = new();
    private readonly Quarantine<byte> _quarantine = new(host.Id.Value, state: 0, first: 0);
    private readonly long _startedNs = host.Clock.NowNs;

    /// <summary>Checks through here are only replayed.</summary>
    private readonly long _lastIndexAtStart = storage.Log.Last.Index;
    private volatile AgreementStatus _status = new();
    private volatile Task _hashing = Task.CompletedTask;
    private long _checkedNs = host.Clock.NowNs;
    private long _hashingTookNs;
    private long _askedNs;
    private long _agreedIndex;
    private bool _hasHashed;
    private long _verdictDueSinceNs = host.Clock.NowNs;
    private volatile bool _isSettled = host.Options.StateCheckInterval <= TimeSpan.Zero;

    public AgreementStatus Status => _status;

    /// <summary>The first check since the start is still to come. Other code may have replayed the log.</summary>
    public bool AwaitsFirstVerdict => !_isSettled && OthersIn(host.Status.Configuration).Any();

    /// <summary>For the thread that applies alone.</summary>
    public StateHasher Hasher { get; } = new(stateMachine, host.Options.StateComparison);

    public ReadOnlySpan<byte> Magic => "\0veche.agreement.1\0"u8;

    public void Begin()
    {
        if (storage.Disk.Exists(FileName))
        {
            Quarantine("that was found before its restart");
        }
    }

    /// <summary>The state machine may be disposed of after this.</summary>
    public Task EndAsync() => _hashing;

    public void ThrowIfDiffers()
    {
        if (_status.Differs is { } reason)
        {
            throw new RefusedException(RefusalReason.StateDiffers, reason);
        }
    }

    /// <summary>Called by the sweep alone.</summary>
    public void Sweep()
    {
        MemberStatus status = host.Status;
        long intervalNs = (long)host.Options.StateCheckInterval.TotalNanoseconds;
        long nowNs = host.Clock.NowNs;

        if (status.Leader.IsNone || !_hashing.IsCompleted || status.AppliedIndex < Math.Min(status.CommitIndex, _lastIndexAtStart))
        {
            _verdictDueSinceNs = nowNs;
        }
        else if (nowNs - _verdictDueSinceNs >= FirstVerdictNs)
        {
            _isSettled = true;
        }

        if (status.Trust == StateTrust.Verifying)
        {
            VerifyInAnyCase(status.AppliedIndex);
        }

        // After a restart, other code may have replayed the log.
        bool wantsCheck = status.Trust == StateTrust.Verifying || (intervalNs > 0 && !Volatile.Read(ref _hasHashed) && nowNs - _startedNs >= AskAgainNs);
        if (status.Leader.IsNone || !OthersIn(status.Configuration).Any())
        {
            return;
        }

        if (wantsCheck && MonotonicClock.Read() - _askedNs >= AskAgainNs)
        {
            _askedNs = MonotonicClock.Read();
            _ = this.TryAskAsync(host, host.Options, status.Leader, [], ReadReport);
        }
        else if (intervalNs > 0 && nowNs - Volatile.Read(ref _checkedNs) >= Math.Max(intervalNs, PauseFactor * Volatile.Read(ref _hashingTookNs)))
        {
            Check();
        }
    }

    /// <summary>An empty request asks the leader for a check. Any other is a report, and is answered with this member's of the same check.</summary>
    public byte[] Answer(MemberId from, Stream request)
    {
        if (ReadReport(request) is not { } report)
        {
            Check();
            return [];
        }

        Count(report with { Member = from.Value });
        lock (_lock)
        {
            return _quarantine.Vote.OwnReport(report.Index) is { } own ? Write(own) : [];
        }
    }

    /// <summary>Called by the thread that applies, when the state stands at a check.</summary>
    [SuppressMessage("Design", "CA1031", Justification = "Save may throw anything. The next snapshot decides whether that stops the member.")]
    public void Checked(long index)
    {
        if (index <= _lastIndexAtStart || !_hashing.IsCompleted || life.IsStopping)
        {
            return;
        }

        long beganNs = MonotonicClock.Read();
        ulong state;
        lock (_lock)
        {
            _quarantine.Vote.Opened(index, from: 0).ForEach(Note);
            state = _quarantine.Vote.State;
        }

        Volatile.Write(ref _checkedNs, host.Clock.NowNs);
        Volatile.Write(ref _hasHashed, true);
        try
        {
            Func<HashReport<byte>> hash = Hasher.Capture(host.Id, state, storage.Snapshots.OpenScratch, life.Stopping);
            _hashing = LongWork.RunAsync(() => Hash(hash, beganNs));
        }
        catch (Exception exception)
        {
            log.StateNotCompared(exception.Message);
        }
    }

    /// <summary>Called by the thread that applies, when another member's state has replaced this one's.</summary>
    public void Installed(long index)
    {
        Hasher.Installed();
        lock (_lock)
        {
            _quarantine.Vote.Renew(_quarantine.Vote.State + 1);
            _quarantine.Replaced(index);
        }
    }

    private static byte[] Write(HashReport<byte> report)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        Array.ForEach([(ulong)report.Index, report.Format, report.Stored, report.AppliedFormat, (ulong)report.AppliedSince, report.Applied], writer.Write);
        return bytes.ToArray();
    }

    /// <summary>Null for no bytes. The member is for the caller to fill in.</summary>
    private static HashReport<byte>? ReadReport(Stream bytes)
    {
        using var reader = new BinaryReader(bytes);
        return bytes.Position == bytes.Length
            ? null
            : new HashReport<byte>(
                0, 0, reader.ReadInt64(), reader.ReadUInt64(), reader.ReadUInt64(), 0, reader.ReadUInt64(), reader.ReadInt64(), reader.ReadUInt64());
    }

    private IEnumerable<MemberId> OthersIn(Configuration members) => members.AllMembers.Where(member => member != host.Id && !members.IsWitness(member));

    private void Check()
    {
        if (host.Status is { Role: Role.Leader } leading && _hashing.IsCompleted)
        {
            Volatile.Write(ref _checkedNs, host.Clock.NowNs);
            host.Append(StateHasher.Check, leading.Term);
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "As in Checked.")]
    private void Hash(Func<HashReport<byte>> hash, long beganNs)
    {
        try
        {
            HashReport<byte> report = hash();
            Volatile.Write(ref _hashingTookNs, host.Clock.IsSystem ? MonotonicClock.Read() - beganNs : 0);
            _ = Task.Run(() => ReportAsync(report));
        }
        catch (Exception exception)
        {
            if (!life.IsStopping)
            {
                log.StateNotCompared(exception.Message);
            }
        }
    }

    private Task ReportAsync(HashReport<byte> own)
    {
        // First, so that of two members that call each other at once, one has its report for the other.
        Count(own);
        return Task.WhenAll(OthersIn(host.Status.Configuration).Select(async member =>
        {
            if (await this.TryAskAsync(host, host.Options, member, Write(own), ReadReport).ConfigureAwait(false) is { } theirs)
            {
                Count(theirs with { Member = member.Value });
            }
        }));
    }

    private void Count(HashReport<byte> report)
    {
        Configuration members = host.Status.Configuration;
        HashFinding<byte>? finding;
        bool isVerified;
        lock (_lock)
        {
            finding = _quarantine.Reported(report, [.. members.Voters.Where(voter => !members.IsWitness(voter)).Select(static voter => voter.Value)]);
            if (finding is not null)
            {
                Note(finding);
            }

            isVerified = TryLift();
        }

        if (finding?.Verdict == HashVerdict.Differs)
        {
            Quarantine(finding.Reason);
        }
        else if (isVerified)
        {
            host.StateVerified();
        }

        // Last, so that a state that differs is never shown as settled and sound.
        if (finding is not null)
        {
            _isSettled = true;
        }
    }

    /// <summary>Under the lock.</summary>
    private void Note(HashFinding<byte> finding)
    {
        if (finding.Verdict == HashVerdict.Undecided)
        {
            _status = _status with { NoMajority = finding.Reason };
            log.NoMajority(finding.Reason);
        }

        if (finding.IsCompared && _quarantine.Phase != QuarantineStep.Replacing && finding.Index > _agreedIndex)
        {
            _agreedIndex = finding.Index;
            bool hasHashed = _quarantine.Vote.OwnReport(finding.Index)!.Format != StateHasher.NotCompared;
            _status = _status with { NoMajority = null, AgreedIndex = hasHashed ? finding.Index : _status.AgreedIndex };
        }
    }

    /// <summary>Under the lock.</summary>
    private bool TryLift()
    {
        bool isVerified = _quarantine.TryLift();
        if (isVerified && _status.Differs is not null)
        {
            Mark(differs: false);
            stateMachine.Quarantine(null);
            _status = _status with { Differs = null, Repairs = _status.Repairs + 1 };
            log.StateRepaired(_quarantine.ReplacedAt);
        }

        return isVerified;
    }

    private void Quarantine(string finding)
    {
        string reason = $"this member's state differs from that of the majority, and is being replaced: {finding}";
        lock (_lock)
        {
            if (!_quarantine.Enter(reason, doubtful: null, _quarantine.Vote.State + 1))
            {
                return;
            }

            stateMachine.Quarantine(reason);
            _status = _status with { Differs = reason, NoMajority = null };
            Mark(differs: true);
        }

        log.StateDiffers(reason);
        host.Distrust(reason);
    }

    /// <summary>The host also replaces a state that its state machine has found damaged.</summary>
    private void VerifyInAnyCase(long replacedAt)
    {
        lock (_lock)
        {
            if (_quarantine.Phase == QuarantineStep.None && _quarantine.Enter("its state was damaged", doubtful: null, _quarantine.Vote.State + 1))
            {
                _quarantine.Replaced(replacedAt);
            }
        }
    }

    private void Mark(bool differs)
    {
        try
        {
            if (differs)
            {
                using IDiskFile file = storage.Disk.Open(FileName);
                file.Sync();
            }
            else
            {
                storage.Disk.Delete(FileName);
            }

            storage.Disk.SyncDirectory();
        }
        catch (IOException exception)
        {
            life.Fail(exception);
        }
    }
}
