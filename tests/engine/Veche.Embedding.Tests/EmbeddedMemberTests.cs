using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

public sealed class EmbeddedMemberTests : MemberSuite<RefusedException>
{
    private readonly Cluster<Register> _cluster = new(3)
    {
        Options = static options => options with { StateCheckInterval = TimeSpan.FromSeconds(10), RequestTimeoutMs = (int)Never.TotalMilliseconds },
        Services = static (_, services) => services.AddSingleton(new Error(0)),
    };

    protected override (string NoQuorum, string NotFound) Texts => ("no quorum", "is not in the cluster");

    public override ValueTask DisposeAsync() => _cluster.DisposeAsync();

    protected override ReplicaHost Host(int member) => (ReplicaHost)_cluster[member].Host;

    protected override string DirectoryOf(int member) => _cluster.DirectoryOf(member);

    protected override long RepairsOf(int member) => Host(member).Agreement.Repairs;

    protected override Task StartAsync(params int[] members) => _cluster.StartAsync(members);

    protected override Task KillAsync(params int[] members) => _cluster.CrashAsync(members);

    protected override Task RestartWithOtherValueAsync(int member)
    {
        _cluster.Services = static (_, services) => services.AddSingleton(new Error(1));

        // Otherwise the start is refused, and nothing is left to repair.
        Func<ReplicaHostOptions, ReplicaHostOptions> usual = _cluster.Options;
        _cluster.Options = options => usual(options) with { VerifiesReplay = false };
        return _cluster.RestartAsync(member);
    }

    protected override Task AdvanceAsync(int member, TimeSpan time) => ManualHosts.AdvanceAsync(Host(member), time);

    protected override async Task WriteAsync(int at, long value) => await _cluster[at].ProposeAsync(new Count(value));

    protected override async Task<long> ReadAsync(int at) => await _cluster[at].ReadAsync(static register => register.State);

    protected override async Task AddSpareAsync(int at)
    {
        await StartAsync(4);
        await _cluster[at].AddMemberAsync(4, _cluster.AddressOf(4));
    }

    protected override async Task ReplaceWithSpareAsync(int at, MemberId old)
    {
        await StartAsync(4);
        await _cluster[at].ReplaceMemberAsync(old.Value, 4, _cluster.AddressOf(4));
    }

    protected override Task RemoveAsync(int at, MemberId member) => _cluster[at].RemoveMemberAsync(member.Value);

    protected override Task SetQuorumsAsync(int at, QuorumSizes sizes) => Host(at).ChangeConfigurationAsync(ConfigurationChange.OfQuorums(sizes));

    private sealed record Error(long Amount);

    private sealed class Register : ImmutableStateMachine<long>
    {
        public Register(Error error)
            : base(0, TallyFormats.Default) => Handle("count", (Count count) => State = count.Amount + error.Amount);
    }
}
