namespace Veche.Raft.Tests;

/// <summary>One core with a hand on everything around it: time, disk, and what it sends.</summary>
internal sealed class CoreHarness
{
    public static readonly MemberId Self = new(1);
    private readonly RaftOutput _output = new();

    public CoreHarness(int members = 3, RaftOptions? options = null, RaftStart? start = null)
    {
        Options = options ?? DefaultOptions;
        Core = new RaftCore(Options, start ?? StartWith(members), 0);
        if (!Options.CheckQuorum)
        {
            // The tests of what a restarted member owes to a leader all check the quorum.
            AwaitPromise();
        }
    }

    public static RaftOptions DefaultOptions { get; } =
        new() { Id = Self, Seed = 42, ElectionTimeoutMs = 100, HeartbeatIntervalMs = 10, MaxLeaseMs = 100, PreVote = false, CheckQuorum = false };

    public RaftOptions Options { get; }

    public RaftCore Core { get; }

    public long NowNs { get; private set; }

    /// <summary>What the last step wanted.</summary>
    public RaftOutput Out => _output;

    public List<LogWrite> Writes { get; } = [];

    public Message[] Messages => [.. _output.Messages.Select(static outgoing => outgoing.Message)];

    /// <summary>A member of a configuration, with entries of these terms, in the term of the last one.</summary>
    public static CoreHarness MemberOf(Configuration configuration, RaftOptions? options = null, params long[] terms) => new(
        options: options,
        start: StartWith(0, new HardState(terms.LastOrDefault(), MemberId.None), terms) with { Base = new SnapshotPoint(LogPosition.Zero, configuration) });

    /// <summary>The leader of term 1. All members have entry 1, and know that it is committed.</summary>
    public static CoreHarness LeaderOf(Configuration configuration, RaftOptions? options = null)
    {
        CoreHarness node = MemberOf(configuration, options);
        node.Pass(options?.LeaseClockDriftBoundMs is null ? 0 : options.ElectionTimeoutMs);
        node.Lead();
        return node;
    }

    public static RaftStart StartWith(int members, HardState hardState = default, params long[] terms) => new()
    {
        HardState = hardState,
        Base = new SnapshotPoint(LogPosition.Zero, Voters(members)),
        Entries = [.. terms.Select(static (term, i) => new EntrySummary(i + 1, term, Entry.OverheadBytes))],
    };

    public static Configuration Voters(int count) => Configuration.Of(Enumerable.Range(1, count).Select(static i => new MemberId((ulong)i)));

    public static MemberId M(int number) => new((ulong)number);

    public RaftOutput Step(RaftInput input)
    {
        _output.Clear();
        Core.Step(input, NowNs, _output);
        if (_output.Write is { } write)
        {
            Writes.Add(write);
        }

        return _output;
    }

    public RaftOutput Receive(Message message) => Step(new RaftInput.Received(message));

    public RaftOutput Persist() => Step(new RaftInput.Persisted(Writes[^1].WriteId));

    /// <summary>Time passes without a tick.</summary>
    public void Pass(double milliseconds) => NowNs += (long)(milliseconds * 1_000_000);

    public RaftOutput Wait(double milliseconds)
    {
        Pass(milliseconds);
        return Step(new RaftInput.Tick());
    }

    /// <summary>Ticks exactly when the core wants to, so many times.</summary>
    public void TimeOut(int times = 1)
    {
        for (int i = 0; i < times; i++)
        {
            NowNs = Wait(0).DeadlineNs;
            Wait(0);
        }
    }

    public RaftOutput Change(ConfigurationOperation operation, MemberId member) =>
        Step(new RaftInput.ChangeConfiguration(ConfigurationChange.Of(operation, member)));

    public RaftOutput ReplyFrom(MemberId follower, long round = 0, bool isIll = false) =>
        Receive(new HeartbeatReply(follower, Self, Core.Term, round) { IsIll = isIll });

    public RaftOutput AskForVote(MemberId candidate, long term, bool preVote = false, LogPosition last = default) =>
        Receive(new VoteRequest(candidate, Self, term, last, preVote, LeaderTransfer: false));

    /// <summary>Member 2, as the leader of term 1, appends a configuration.</summary>
    public RaftOutput AppendConfiguration(Configuration next, long commit = 0) =>
        Receive(new AppendRequest(M(2), Self, 1, Core.LastPosition, Core.LastPosition.Index + 1, commit)
        {
            Entries = [new Entry(Core.LastPosition.Index + 1, 1, EntryKind.Configuration, ConfigurationEntry.Encode(next))],
        });

    public (long Previous, long Last)[] AppendsTo(MemberId follower) =>
        [.. Sent<AppendRequest>().Where(append => append.To == follower).Select(static append => (append.Previous.Index, append.LastIndex))];

    public RaftOutput Propose(params string[] commands) =>
        Step(new RaftInput.Propose([.. commands.Select(static command => (ReadOnlyMemory<byte>)System.Text.Encoding.UTF8.GetBytes(command))]));

    public List<T> Sent<T>()
        where T : Message => [.. _output.Messages.Select(static outgoing => outgoing.Message).OfType<T>()];

    /// <summary>Time passes until no lease can rest on this member.</summary>
    public void AwaitPromise() => NowNs = Math.Max(NowNs, Core.PromisedUntilNs);

    /// <summary>A leader that never reads by lease.</summary>
    public void HearLeader(int leader = 2, long term = 1)
    {
        Receive(new Heartbeat(M(leader), Self, term, 0, 0));
        Receive(new FailoverNotice(M(leader), Self, term, ReadsByLease: false));
    }

    /// <summary>Wins an election in the next term.</summary>
    public void BecomeLeader()
    {
        AwaitPromise();
        Step(new RaftInput.Campaign());
        if (Core.Role == Role.PreCandidate)
        {
            foreach (MemberId voter in Core.Configuration.Voters)
            {
                if (voter != Self && Core.Role == Role.PreCandidate)
                {
                    Receive(new VoteReply(voter, Self, Core.Term + 1, Granted: true, PreVote: true));
                }
            }
        }

        Persist();
        foreach (MemberId voter in Core.Configuration.Voters)
        {
            if (voter != Self && Core.Role == Role.Candidate)
            {
                Receive(new VoteReply(voter, Self, Core.Term, Granted: true, PreVote: false));
            }
        }

        Assert.Equal(Role.Leader, Core.Role);
    }

    /// <summary>Leads, with the empty entry of its term committed.</summary>
    public void Lead()
    {
        BecomeLeader();
        CommitEverything();
    }

    public void CommitEverything()
    {
        Persist();
        foreach (MemberId member in Core.Configuration.AllMembers)
        {
            if (member != Self && Core.Role == Role.Leader)
            {
                Accept(member, Core.LastPosition.Index);
            }
        }
    }

    public RaftOutput Accept(MemberId from, long match) => Receive(new AppendAccepted(from, Self, Core.Term, match));

    public RaftOutput AppendFrom(MemberId leader, long term, LogPosition previous, long commit, params long[] entryTerms) =>
        Receive(new AppendRequest(leader, Self, term, previous, previous.Index + entryTerms.Length, commit)
        {
            Entries = [.. entryTerms.Select((entryTerm, i) => new Entry(previous.Index + 1 + i, entryTerm, EntryKind.Command, ReadOnlyMemory<byte>.Empty))],
        });
}
