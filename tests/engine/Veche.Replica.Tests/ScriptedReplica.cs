using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>One replica, for which a test plays the other members, the disk and the state machine. Each call returns the effects of that step alone.</summary>
internal sealed class ScriptedReplica(ReplicaOptions? options = null, RaftStart? start = null, long applied = 0)
{
    public const long Ms = 1_000_000;
    public const long Epoch = 1000;

    public static readonly MemberId Self = new(1);
    public static readonly MemberId Second = new(2);
    public static readonly MemberId Third = new(3);
    public static readonly MemberId Fourth = new(4);
    public static readonly Configuration Three = Configuration.Of([Self, Second, Third]);
    public static readonly ReplicaOptions Defaults = new() { Raft = new RaftOptions { Id = Self, Seed = 1 }, HasManualClock = true };

    private long _lastWrite;

    public Replica Replica { get; } = new(options ?? Defaults, start ?? LogOf(0), At(applied), Epoch, nowNs: 0);

    public RaftCore Core => Replica.Core;

    public long NowNs { get; set; }

    public static LogPosition At(long index) => new(index, Math.Min(index, 1));

    public static SnapshotPoint Point(long index) => new(At(index), Three);

    /// <summary>A log of term 1.</summary>
    public static RaftStart LogOf(int entries, int after = 0, Configuration? members = null, int entryBytes = 100) => new()
    {
        HardState = new HardState(1, MemberId.None),
        Base = new SnapshotPoint(At(after), members ?? Three),
        Entries = [.. Enumerable.Range(after + 1, entries).Select(index => new EntrySummary(index, 1, entryBytes))],
    };

    public static Entry[] EntriesOf(long first, long last, long term = 1, int entryBytes = 100) =>
        [.. Enumerable.Range((int)first, (int)(last - first + 1))
            .Select(index => new Entry(index, term, EntryKind.Command, new byte[entryBytes - Entry.OverheadBytes]))];

    public static Submission Command(long sequence, AckRule? rule = null, int bytes = 20) =>
        new(sequence, long.MaxValue, CommandHeader.Wrap(Self, sequence, new byte[bytes - CommandHeader.Length]), rule);

    public static Submission[] Commands(int count, int bytes = 20) => [.. Enumerable.Range(1, count).Select(sequence => Command(sequence, bytes: bytes))];

    public static List<T> Sent<T>(ReplicaOutput output) => [.. output.Sends.Select(static sent => sent.Body).OfType<T>()];

    /// <summary>Leads term 2. All three members have its first entry, and it has applied that.</summary>
    public static ScriptedReplica Leading(ReplicaOptions? options = null)
    {
        var leader = new ScriptedReplica(options);
        leader.Elect();
        leader.Commit();
        leader.Applied(1);
        return leader;
    }

    /// <summary>Follows the second member in term 1.</summary>
    public static ScriptedReplica Following(ReplicaOptions? options = null, RaftStart? start = null, long applied = 0)
    {
        var follower = new ScriptedReplica(options, start, applied);
        follower.Hear();
        return follower;
    }

    public ReplicaOutput Step(ReplicaInput input)
    {
        var output = new ReplicaOutput();
        Replica.Step(input, NowNs, output);
        if ((options ?? Defaults).HasManualClock)
        {
            // Only the tests of health turn that off, and look at the reports.
            output.Sends.RemoveAll(static sent => sent.Body is Health.HealthReport);
        }

        _lastWrite = output.Writes is [.., var last] ? last.WriteId : _lastWrite;
        return output;
    }

    public ReplicaOutput TickAt(long nowNs)
    {
        NowNs = nowNs;
        return Step(ReplicaInput.Tick.Instance);
    }

    public ReplicaOutput Receive(PeerMessage message) => Step(new ReplicaInput.Received(message));

    public ReplicaOutput Receive(Message message) => Receive(PeerMessage.Of(message));

    public ReplicaOutput Submit(params Submission[] submissions) => Step(new ReplicaInput.Submit(submissions));

    public ReplicaOutput Forwarded(MemberId from, long number, long[] sequences, AckRule? rule = null) => Receive(PeerMessage.Of(
        from,
        Self,
        new ForwardedCommands(number, Core.Term, [.. sequences.Select(sequence => CommandHeader.Wrap(from, sequence, []))])
        {
            Rules = rule is null ? null : Enumerable.Repeat(rule, sequences.Length).ToArray(),
        }));

    public ReplicaOutput Persist() => Step(new ReplicaInput.Persisted(_lastWrite));

    public ReplicaOutput Applied(long index) => Step(new ReplicaInput.Applied(new LogPosition(index, Core.TermAt(index))));

    /// <summary>Takes a heartbeat from the second member.</summary>
    public ReplicaOutput Hear(long commit = 0) => Receive(new Heartbeat(Second, Self, Core.Term, commit, 0));

    /// <summary>Learns that the second member leads the next term.</summary>
    public ReplicaOutput HearNextTerm() => Receive(new Heartbeat(Second, Self, Core.Term + 1, 0, 0));

    /// <summary>Takes entries from the second member, at the end of the log.</summary>
    public ReplicaOutput Append(long through, long commit = 0, int entryBytes = 100, AppendReports reports = AppendReports.None) =>
        Receive(new AppendRequest(Second, Self, Core.Term, Core.LastPosition, through, commit)
        {
            Entries = EntriesOf(Core.LastPosition.Index + 1, through, Core.Term, entryBytes),
            Reports = reports,
        });

    public ReplicaOutput CatchUp(long index)
    {
        Hear(commit: index);
        return Applied(index);
    }

    public ReplicaOutput Distrust() => Step(new ReplicaInput.StateDistrusted(IsReplaced: false));

    public ReplicaOutput Reseed(SnapshotPoint point) => Step(new ReplicaInput.SnapshotReceived(Third, Replica.ReseedTerm, point));

    public ReplicaOutput Snapshot(long index) => Step(new ReplicaInput.SnapshotReceived(Second, Core.Term, Point(index)));

    public void Elect()
    {
        NowNs = Math.Max(NowNs, Core.PromisedUntilNs);
        Step(new ReplicaInput.Campaign());
        Receive(new VoteReply(Second, Self, Core.Term + 1, Granted: true, PreVote: true));
        Persist();
        Receive(new VoteReply(Second, Self, Core.Term, Granted: true, PreVote: false));
        Persist();
        Assert.Equal(Role.Leader, Core.Role);
    }

    public ReplicaOutput AcceptedBy(MemberId member) => Receive(new AppendAccepted(member, Self, Core.Term, Core.LastPosition.Index));

    /// <summary>The third member answers the first append of this leadership: its log is empty.</summary>
    public ReplicaOutput Rejected() => Receive(new AppendRejected(Third, Self, Core.Term, Core.LastPosition.Index - 1, LogPosition.Zero));

    /// <summary>All three disks have the log as it is now.</summary>
    public ReplicaOutput Commit()
    {
        long last = Core.LastPosition.Index;
        Persist();
        ReplicaOutput committed = AcceptedBy(Second);
        Receive(new AppendAccepted(Third, Self, Core.Term, last));
        return committed;
    }
}
