using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>Three replicas on one thread. Their messages, disks and state machines take turns at random.</summary>
public sealed class StatusBoardTests : IAsyncDisposable
{
    private readonly HostParts _parts = new();
    private readonly Random _random = new(1);
    private readonly Dictionary<MemberId, Member> _members = [];
    private MemberId _cutOff;
    private MemberId _stalled;
    private long _lastNumber;

    public ValueTask DisposeAsync() => _parts.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_every_turn_the_status_is_the_replicas_and_each_change_has_been_announced(bool hasWitness)
    {
        await StartAsync(Voters(3).WithWitnesses(hasWitness ? [Three] : []));
        for (int step = 0; step < 900; step++)
        {
            _cutOff = step % 100 == 99 ? new MemberId((ulong)_random.Next(4)) : _cutOff;
            _stalled = step % 70 == 69 ? new MemberId((ulong)_random.Next(6)) : _stalled;
            Pass(_random.Next(60));
            Member member = _members[_random.Next(2) == 0 ? One : Two];
            ConfigurationOperation operation = member.Status.Configuration.Contains(Four) ? ConfigurationOperation.Remove : ConfigurationOperation.AddLearner;
            Turn(member, _random.Next(40) switch
            {
                _ when member.Status.IsSuspended => new ReplicaInput.Suspend(false),
                _ when member.Status.Trust == StateTrust.Verifying => new ReplicaInput.StateVerified(),
                0 => new ReplicaInput.Suspend(true),
                1 => new ReplicaInput.StateDistrusted(IsReplaced: true),
                2 => new ReplicaInput.Reconfigure(++_lastNumber, ConfigurationChange.Of(operation, Four)),
                < 14 => Command(member.Id),
                _ => ReplicaInput.Tick.Instance,
            });
            Work(_random.Next(25));
        }

        Assert.All(_members.Values, static member => Assert.True(member.Status is { Term: > 2, FirstIndex: > 1, ConfigurationIndex: > 0 }));
    }

    [Fact]
    public async Task A_followers_lag_is_the_age_of_the_first_entry_that_it_lacks_also_while_nothing_else_changes()
    {
        await StartAsync(Voters(3));
        Member leader = _members[One];
        Pass(50);
        _cutOff = Three;
        _parts.Time.Advance(TimeSpan.FromMilliseconds(50));
        Turn(leader, Command(One));
        for (int ageMs = 10; ageMs <= 150; ageMs += 10)
        {
            Work();
            Pass(10);
            Assert.Equal([0, ageMs / 50 * 50], leader.Status.Followers.Select(static follower => (int)follower.LagTime.TotalMilliseconds));
        }

        _cutOff = MemberId.None;
        for (int heartbeat = 0; heartbeat < 20; heartbeat++)
        {
            Pass(50);
            Work();
        }

        MemberStatus atRest = leader.Status;
        Assert.All(atRest.Followers, follower => Assert.Equal((atRest.LastIndex, 0, TimeSpan.Zero), (follower.Match, follower.LagBytes, follower.LagTime)));
        Pass(50);
        Assert.Same(atRest, leader.Status);
    }

    private async Task StartAsync(Configuration configuration)
    {
        await _parts.Links.CloseAsync();
        foreach (MemberId id in configuration.AllMembers)
        {
            _members[id] = new Member(id, configuration, _parts);
        }

        foreach (Member member in _members.Values)
        {
            _members.Keys.Except([member.Id]).ToList().ForEach(other => Turn(member, new ReplicaInput.Greeted(other, 1000)));
        }

        Turn(_members[One], new ReplicaInput.Campaign());
        Work();
    }

    private ReplicaInput.Submit Command(MemberId at) => new([new Submission(++_lastNumber, long.MaxValue, CommandHeader.Wrap(at, _lastNumber, [1]))]);

    private void Pass(int ms)
    {
        _parts.Time.Advance(TimeSpan.FromMilliseconds(ms));
        _members.Values.ToList().ForEach(member => Turn(member, ReplicaInput.Tick.Instance));
    }

    private void Work(int turns = 1000)
    {
        var ready =
            from member in _members.Values
            from queue in new[] { member.Network, member.Disk, member.State }
            where queue.Count > 0 && (member.Id != _stalled || queue != member.State)
            select (member, queue);
        while (turns-- > 0 && ready.ToArray() is [_, ..] choices)
        {
            (Member member, Queue<ReplicaInput> queue) = choices[_random.Next(choices.Length)];
            Turn(member, queue.Dequeue());
        }
    }

    private void Turn(Member member, ReplicaInput input)
    {
        bool Reaches(MemberId to) => to != _cutOff && member.Id != _cutOff && to != Four;
        ReplicaOutput output = member.Step(input);
        output.Writes.ForEach(write => member.Disk.Enqueue(new ReplicaInput.Persisted(write.WriteId)));
        output.Sends.FindAll(sent => Reaches(sent.To)).ForEach(sent => _members[sent.To].Network.Enqueue(new ReplicaInput.Received(sent)));
        ReplicaInput?[] done =
        [
            output.Apply is [.., var last] ? new ReplicaInput.Applied(last.Position) : null,
            output.Install is { } installed ? new ReplicaInput.Installed(installed) : null,
            output.SaveState ? new ReplicaInput.StateSaved(member.Status.AppliedIndex) : null,
        ];
        done.OfType<ReplicaInput>().ToList().ForEach(member.State.Enqueue);
        foreach (SnapshotSend send in output.SnapshotSends)
        {
            member.Network.Enqueue(new ReplicaInput.SnapshotSent(send.To, Reaches(send.To), member.Status.AppliedIndex));
            (Reaches(send.To) ? _members[send.To] : null)?.Network.Enqueue(new ReplicaInput.SnapshotReceived(member.Id, send.Term, member.Point));
        }
    }

    /// <summary>Checks its board after each step.</summary>
    private sealed class Member : IReplicaObserver
    {
        private readonly Replica.Replica _replica;
        private readonly StatusBoard _board;
        private readonly MemberClock _clock;
        private readonly ReplicaMetrics _metrics = new();
        private readonly RecordedLog _log = new();
        private (Role Role, long Term, MemberId Leader) _toldLeadership = (Role.Follower, 1, MemberId.None);
        private (Configuration Configuration, bool IsCommitted) _followed;
        private Configuration _toldConfiguration;
        private StateTrust _toldTrust;
        private long? _leaderlessSinceNs;
        private long _leaderChanges;

        public Member(MemberId id, Configuration configuration, HostParts parts)
        {
            (Id, _clock, _leaderlessSinceNs, _toldConfiguration, _followed) = (id, parts.Clock, parts.Clock.NowNs, configuration, (configuration, true));
            var raft = new RaftOptions
            {
                Id = id,
                Seed = id.Value,
                ElectionTimeoutMs = 300,
                HeartbeatIntervalMs = 50,
                StallBoundMs = 600,
                IsWitness = configuration.IsWitness(id),
            };
            _replica = new(
                new ReplicaOptions { Raft = raft, SnapshotEntries = 15, TrailingEntries = 5, SavedLineage = Lineage.Empty },
                new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, configuration), HardState = new HardState(1, MemberId.None) },
                LogPosition.Zero,
                forwardEpoch: 1,
                _clock.NowNs);
            _board = new StatusBoard(_replica, _clock, parts.Links, _metrics, new HostLog(_log, id), this)
            {
                MembersChanged = () => _followed = (Status.Configuration, Status.IsConfigurationCommitted),
            };
        }

        public MemberId Id { get; }

        public Queue<ReplicaInput> Network { get; } = [];

        public Queue<ReplicaInput> Disk { get; } = [];

        public Queue<ReplicaInput> State { get; } = [];

        public MemberStatus Status => _board.Current;

        public SnapshotPoint Point => new(_replica.Applied, Core.ConfigurationAt(_replica.Applied.Index));

        private RaftCore Core => _replica.Core;

        public ReplicaOutput Step(ReplicaInput input)
        {
            MemberStatus old = Status;
            var output = new ReplicaOutput();
            _log.Lines.Clear();
            _replica.Step(input, _clock.NowNs, output);
            _board.Update(output);
            CheckStatus(old);
            CheckAnnouncements(old, output);
            CheckAnswersAhead();
            return output;
        }

        public void LeadershipChanged(MemberStatus status) => _toldLeadership = (status.Role, status.Term, status.Leader);

        public void ConfigurationChanged(Configuration configuration) => _toldConfiguration = configuration;

        public void TrustChanged(StateTrust trust) => _toldTrust = trust;

        public void Failed(Exception reason) => throw reason;

        /// <summary>Much cheaper than the framework's comparison, which matters at thousands of turns.</summary>
        private static void Expect<T>(T expected, T actual)
        {
            if (!Equals(expected, actual))
            {
                Assert.Fail($"expected {expected}\nbut found {actual}");
            }
        }

        private void CheckStatus(MemberStatus old)
        {
            (long last, long commit, long applied, MemberStatus now) = (Core.LastPosition.Index, Core.CommitIndex, _replica.Applied.Index, Status);
            Expect((Core.Role, Core.Term, Core.Leader, Core.LastPosition), (now.Role, now.Term, now.Leader, now.LastPosition));
            Expect((Core.FirstIndex, applied, Core.CopiedIndex, commit), (now.FirstIndex, now.AppliedIndex, now.CopiedIndex, now.CommitIndex));
            Expect((last, _replica.SettledIndex, Core.ConfigurationIndex), (now.LastIndex, now.SettledIndex, now.ConfigurationIndex));
            Expect((Core.Configuration, Core.ConfigurationIndex <= commit), (now.Configuration, now.IsConfigurationCommitted));
            Expect((Core.Ailments, _replica.Availability, _replica.Trust, _replica.IsSuspended), (now.Ailments, now.Availability, now.Trust, now.IsSuspended));
            Expect((false, MemberId.None, Core.BehindWitnesses.Count), (now.IsRecovering, now.ForkedLeader, now.BehindWitnesses.Count));
            Expect(Core.Leader.IsNone ? _replica.MemberAtIndex : null, now.MemberAtIndex);
            Expect(last <= commit ? null : (commit == old.CommitIndex ? old.UncommittedSinceNs : null) ?? _clock.NowNs, now.UncommittedSinceNs);
            Expect(commit <= applied ? null : (applied == old.AppliedIndex ? old.UnappliedSinceNs : null) ?? _clock.NowNs, now.UnappliedSinceNs);

            // A learner's progress decides its promotion, so it is always current.
            if (!ReferenceEquals(old, now) || Core.Configuration.Learners.Count > 0)
            {
                IEnumerable<FollowerStatus> expected = Core.Followers.Select(peer =>
                    new FollowerStatus(peer.Member, peer.Match, Core.BytesBetween(peer.Match, last), $"{peer.State}".ToLowerInvariant(), peer.RecentlyActive));
                Assert.True(expected.SequenceEqual(now.Followers.Select(static follower => follower with { LagTime = default })));
            }
        }

        private void CheckAnnouncements(MemberStatus old, ReplicaOutput output)
        {
            bool Logged(string text) => _log.Lines.Any(line => line.Text.Contains(text, StringComparison.Ordinal));
            MemberStatus now = Status;
            _leaderChanges += now.Leader != old.Leader && !now.Leader.IsNone ? 1 : 0;
            _leaderlessSinceNs = now.Leader.IsNone ? _leaderlessSinceNs ?? _clock.NowNs : null;
            long leaderlessNs = _clock.NowNs - _leaderlessSinceNs ?? 0;
            Expect((_leaderChanges, _leaderlessSinceNs), (_metrics.LeaderChanges, now.LeaderlessSinceNs));
            Expect((now.Leader.IsNone, false), (_board.IsLeaderlessFor(leaderlessNs), _board.IsLeaderlessFor(leaderlessNs + 1)));
            Expect(((now.Role, now.Term, now.Leader), now.Configuration, now.Trust), (_toldLeadership, _toldConfiguration, _toldTrust));
            Expect((now.Configuration, now.IsConfigurationCommitted), _followed);
            Expect(output.LeadershipChanged, Logged($"at term {now.Term}; the leader is {(now.Leader.IsNone ? "not known" : now.Leader)}"));
            Expect(old.Ailments != now.Ailments && now.Ailments != Ailments.None, Logged($"stalled: {now.Ailments}"));
            Expect(old.CanServe && !now.CanServe, Logged("cannot serve"));
            Expect(now is { CanServe: true, Ailments: Ailments.None } && old is not { CanServe: true, Ailments: Ailments.None }, Logged("healthy again"));
            Assert.False(Logged("another history"));
        }

        /// <summary>A caller may have its answer before the loop knows that the entry is applied.</summary>
        private void CheckAnswersAhead()
        {
            MemberStatus now = Status;
            Assert.Same(now, _board.Including(now.AppliedIndex));
            for (long index = now.AppliedIndex + 1; index <= now.AppliedIndex + 2; index++)
            {
                MemberStatus shown = _board.Including(index);
                long applied = Math.Max(index, shown.AppliedIndex), commit = Math.Max(now.CommitIndex, applied);
                Expect(now with { AppliedIndex = applied, CommitIndex = commit, LastIndex = Math.Max(now.LastIndex, applied) }, shown);
                Assert.True(applied <= now.AppliedIndex + 2);
                Assert.Same(shown, _board.Including(index));
            }
        }
    }
}
