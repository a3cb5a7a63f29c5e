using System.Collections.Concurrent;
using Veche.Api.Replication;
using Veche.Hosting;

namespace Veche.Server.Standby;

/// <summary>The registered gateways that poll this member.</summary>
internal sealed class GatewayPolls(MemberClock clock)
{
    /// <summary>A gateway polls every second.</summary>
    private const long MaxSilenceMs = 2500;
    private const int MaxProblemLength = 1024;

    private readonly ConcurrentDictionary<string, (string Problem, long AtMs)> _last = [];

    public void Record(GatewayPoll poll, StandbyState state)
    {
        _last[poll.Gateway.Name] = (poll.Problem[..Math.Min(poll.Problem.Length, MaxProblemLength)], clock.NowMs);
        foreach (string gone in _last.Keys.Except(state.Gateways.Select(static gateway => gateway.Name)))
        {
            _last.TryRemove(gone, out _);
        }
    }

    public IEnumerable<GatewayPoll> Current() => _last
        .Where(last => clock.NowMs - last.Value.AtMs <= MaxSilenceMs)
        .Select(static last => new GatewayPoll { Gateway = new() { Name = last.Key }, Problem = last.Value.Problem });
}
