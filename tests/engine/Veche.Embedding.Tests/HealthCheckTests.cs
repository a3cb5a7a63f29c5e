using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

public sealed class HealthCheckTests
{
    private static readonly Health Healthy = new(
        new MemberStatus
        {
            Role = Role.Follower,
            FirstIndex = 1,
            Leader = new MemberId(2),
            Term = 3,
            AppliedIndex = 5,
            CommitIndex = 6,
            LastIndex = 7,
            Configuration = Configuration.Of([new MemberId(2)]),
        },
        new AgreementStatus { AgreedIndex = 4 });

    /// <summary>The gravest first.</summary>
    private static readonly (string Text, Func<Health, Health> Inflict)[] Troubles =
    [
        ("stopped itself: disk", static health => health with { Failure = new IOException("disk") }),
        ("'pay' at index 6 threw FormatException. skip", static health => health with { Stuck = new(6, "pay", default, new FormatException(), "skip") }),
        ("is new", static health => health with { Status = health.Status! with { Configuration = Configuration.Empty } }),
        ("serves nothing: differs", static health => health with { Agreement = health.Agreement! with { Differs = "differs" } }),
        ("can be trusted: split", static health => health with { Agreement = health.Agreement! with { NoMajority = "split" } }),
        ("No leader", static health => health with { Status = health.Status! with { Leader = MemberId.None } }),
        ("being replaced", static health => health with { Status = health.Status! with { Trust = StateTrust.Reseeding } }),
        ("or stalled, and its links", static health => health with { Status = health.Status! with { Ailments = Ailments.Disk | Ailments.Links } }),
        ("Loop makes no progress", static health => health with { Status = health.Status! with { Ailments = Ailments.Loop } }),
        ("not caught up", static health => health with { HasCaughtUp = false }),
        ("not been compared", static health => health with { Agreement = health.Agreement! with { IsPending = true } }),
    ];

    [Fact]
    public async Task Any_trouble_fails_the_check_and_of_two_the_graver_is_named()
    {
        foreach ((int rank, (string text, Func<Health, Health> inflict)) in Troubles.Index())
        {
            foreach (Health health in Troubles[rank..].Select(lesser => inflict(lesser.Inflict(Healthy))))
            {
                HealthCheckResult result = await CheckAsync(health);
                Assert.Equal((HealthStatus.Degraded, health.Failure), (result.Status, result.Exception));
                Assert.Contains(text, result.Description, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task A_member_shows_its_progress_once_it_is_started()
    {
        HealthCheckResult before = await CheckAsync(new Health(null, null)), after = await CheckAsync(Healthy);
        Assert.Equal((HealthStatus.Degraded, 0, HealthStatus.Healthy), (before.Status, before.Data.Count, after.Status));
        Assert.Equal(["agreed 4", "applied 5", "committed 6", "leader 2", "term 3"], after.Data.Select(static pair => $"{pair.Key} {pair.Value}").Order());
    }

    private static Task<HealthCheckResult> CheckAsync(Health health)
    {
        var check = new ReplicaHealthCheck(health);
        return check.CheckHealthAsync(new() { Registration = new("replica", check, HealthStatus.Degraded, tags: null) });
    }

    private sealed record Health(MemberStatus? Status, AgreementStatus? Agreement, Exception? Failure = null, StuckEntry? Stuck = null, bool HasCaughtUp = true)
        : IReplicaHealth
    {
        public (int Code, int Active, bool AwaitsActivation)? Versions => null;

        public AutopilotStatus? Autopilot => null;
    }
}
