using Veche.Raft;
using Veche.Replica.Autopilot;

namespace Veche.Replica.Tests;

/// <summary>Autopilot's leader over many rounds, a minute apart. The processes are at a, b, c and so on, and the first ones vote.</summary>
public sealed class ReconcilerTests
{
    private const long CommitIndex = 1000;

    private readonly List<Process> _processes = [];
    private readonly LearnerProgress _progress = new();
    private Configuration _configuration = Configuration.Empty;
    private MemberId _leader;
    private ulong _lastId;
    private long _minute;

    private string Voters => string.Concat(_configuration.Voters.Select(_configuration.AddressOf).Order());

    [Fact]
    public void A_learner_without_progress_is_given_up_for_another_spare()
    {
        Start(2, "xxyx");
        _processes[2].Applied = static _ => 0;
        Assert.Equal("the learner c is catching up", Run(size: 3, minutes: 10).Detail);
        Assert.Equal(AutopilotActivity.Idle, Run(size: 3, minutes: 10).Activity);
        Assert.Equal("abd", Voters);
    }

    [Fact]
    public void Without_another_spare_it_stays_and_is_named()
    {
        Start(2, "   ");
        _processes[2].Applied = static _ => 0;
        Assert.StartsWith("the learner c has applied nothing", Run(size: 3, minutes: 20).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_slow_learner_is_not_given_up()
    {
        Start(2, "    ");
        _processes[2].Applied = static minutes => Math.Min(20 * minutes, CommitIndex);
        Run(size: 3, minutes: 60);
        Assert.Equal("abc", Voters);
    }

    [Fact]
    public void A_snapshot_that_takes_longer_than_the_limit_arrives_at_last()
    {
        Start(2, "    ");
        _processes[2].Applied = _processes[3].Applied = static minutes => minutes < 35 ? 0 : CommitIndex;
        Assert.Equal(AutopilotActivity.Idle, Run(size: 3, minutes: 150).Activity);
    }

    [Theory]
    [InlineData(2, "xyxz", "abd")]
    [InlineData(4, "xxyz", "acd")]
    [InlineData(3, "xx y", "abc")]
    [InlineData(3, "xxx ", "abc")]
    public void The_first_choice_follows_the_zones_that_are_known(int voters, string zones, string chosen)
    {
        Start(voters, zones);
        Assert.Equal(AutopilotActivity.Idle, Run(size: 3, minutes: 3).Activity);
        Assert.Equal(chosen, Voters);
    }

    [Fact]
    public void Any_cluster_comes_to_rest_with_as_few_voters_in_one_zone_as_possible()
    {
        var random = new Random(1);
        for (int run = 0; run < 200; run++)
        {
            string zones = random.GetString("xxyz", random.Next(5, 10));
            int size = random.Next(1, 6);
            Start(random.Next(1, 6), zones);
            Assert.Equal(AutopilotActivity.Idle, Run(size, minutes: 30).Activity);
            int fewest = Enumerable.Range(1, size).First(limit => zones.CountBy(static zone => zone).Sum(zone => Math.Min(zone.Value, limit)) >= size);
            Assert.Equal((size, fewest), (Voters.Length, Voters.CountBy(voter => zones[voter - 'a']).Max(static zone => zone.Value)));
        }
    }

    [Fact]
    public void A_member_whose_address_another_has_taken_is_not_taken_for_emptied()
    {
        Start(3, "   ");
        Process away = _processes[2];
        _processes.Remove(away);
        _processes[1].Address = "c";
        Run(size: 3, minutes: 3);
        away.Address = "b";
        _processes.Add(away);
        Assert.Equal(AutopilotActivity.Idle, Run(size: 3, minutes: 2).Activity);
        Assert.Equal(["a", "c", "b"], _configuration.Voters.Select(_configuration.AddressOf));
    }

    [Fact]
    public void A_clone_does_not_take_the_address_of_its_member()
    {
        Start(3, "   ");
        _processes.Insert(1, new Process("z", "") { Id = _processes[1].Id });
        Run(size: 3, minutes: 3);
        Assert.Equal("abc", Voters);
    }

    private void Start(int voters, string zones)
    {
        _processes.Clear();
        _processes.AddRange(zones.Select((zone, i) => new Process($"{(char)('a' + i)}", $"{zone}".Trim()) { Id = new MemberId(++_lastId) }));
        _leader = _processes[0].Id;
        _configuration = Configuration.Of(_processes.Take(voters).Select(static process => process.Id));
        Apply(new([], default) { Addresses = _processes.Take(voters).ToDictionary(static process => process.Id, static process => process.Address) });
    }

    private AutopilotStatus Run(int size, int minutes) => Enumerable.Range(0, minutes).Select(_ => Round(size)).ToList()[^1];

    private AutopilotStatus Round(int size)
    {
        var survey = new Survey([.. _processes.Select(process => process.Report(size, _configuration.Contains(process.Id)))]);
        AutopilotReport leader = survey.Of(_leader)!;
        var options = new AutopilotOptions(leader.Address, "", size, [], TimeSpan.FromMinutes(10));
        MemberAddress[] members = [.. _configuration.AllMembers.Select(id => new MemberAddress(id, _configuration.AddressOf(id)!))];
        var view = new MemberView(_configuration, members, _leader, 1, CommitIndex) { IsCommitted = true };
        _progress.Update(options, view, survey, ++_minute * 60_000_000_000);
        AutopilotStep step = new Reconciler(leader.State, options, view, survey, CommitIndex, static _ => false, _progress).Next();
        _leader = step.Successor ?? _leader;
        if (step.Change is { } change)
        {
            Apply(change);
        }

        return step.Status;
    }

    private void Apply(ConfigurationChange change)
    {
        Assert.True(change.TryApply(_configuration, out Configuration? next, out string? reason), reason);
        _configuration = next.LeaveJoint();
        _processes.FindAll(process => !_configuration.Contains(process.Id)).ForEach(spare => spare.Id = new MemberId(++_lastId));
    }

    private sealed class Process(string address, string zone)
    {
        private long _minutesAsMember;

        public MemberId Id { get; set; }

        public string Address { get; set; } = address;

        /// <summary>By the minutes since it was added.</summary>
        public Func<long, long> Applied { get; set; } = static _ => CommitIndex;

        public AutopilotReport Report(int size, bool isMember)
        {
            _minutesAsMember = isMember ? _minutesAsMember + 1 : 0;
            var state = new AutopilotState(Id) { Phase = isMember ? AutopilotPhase.Member : AutopilotPhase.Spare };
            var report = new AutopilotReport(state, "", Address, size, new(AutopilotActivity.Idle, ""))
            {
                Zone = zone, HasEntries = isMember, AppliedIndex = Applied(_minutesAsMember),
            };
            return AutopilotReport.Read(new MemoryStream(report.Write()));
        }
    }
}
