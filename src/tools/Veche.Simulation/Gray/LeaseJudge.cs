using Veche.Api.Commands;
using static Veche.Simulation.Gray.GrayScenario;

namespace Veche.Simulation.Gray;

/// <summary>Holders of leases. A lease lives while it is renewed, and for the time that was promised. After that it ends.</summary>
internal sealed class LeaseJudge(GrayScenario world)
{
    /// <summary>What clocks may drift during a lease.</summary>
    private const long DriftNs = 10_000_000;

    private readonly HashSet<long> _held = [];
    private readonly HashSet<long> _abandoned = [];
    private readonly Dictionary<long, long> _promisedUntilNs = [];
    private long _lastId;

    public bool AwaitsAnEnd => _abandoned.Count > 0;

    public long NextId() => ++_lastId;

    /// <summary>Renews one lease after each third of its time, as etcd's clients do, and another only twice.</summary>
    public void Hold(GrayMember member, long ttlSeconds)
    {
        _held.Add(Grant(member, ttlSeconds, renewals: int.MaxValue));
        Grant(member, ttlSeconds, renewals: 2);
    }

    public void Abandon(long ttlSeconds, long endsWithinNs)
    {
        long lease = Grant(world.Random.Pick(world.Healthy), ttlSeconds, renewals: 0);
        _abandoned.Add(lease);
        world.Later(endsWithinNs, () =>
        {
            if (_abandoned.Contains(lease))
            {
                throw world.Violated("a lease that is not renewed does not end", $"lease {lease} of {ttlSeconds} s is {endsWithinNs / Second} s old");
            }
        });
    }

    /// <summary>A leader answers a keep-alive.</summary>
    public void Promised(long lease, long ttlSeconds) =>
        _promisedUntilNs[lease] = Math.Max(_promisedUntilNs.GetValueOrDefault(lease), world.NowNs + (ttlSeconds * Second) - DriftNs);

    /// <summary>A member has applied the expiry.</summary>
    public void Expired(long lease)
    {
        _abandoned.Remove(lease);
        if (_held.Contains(lease))
        {
            throw world.Violated("a lease ended that was renewed through a healthy member", $"lease {lease}");
        }

        if (_promisedUntilNs.GetValueOrDefault(lease) - world.NowNs is > 0 and var earlyNs)
        {
            throw world.Violated("a lease ended before the time that its holder was told", $"lease {lease}, by {earlyNs / 1e9:F3} s");
        }
    }

    private long Grant(GrayMember member, long ttlSeconds, int renewals)
    {
        long lease = NextId();
        Promised(lease, ttlSeconds);
        member.Write(new Command { LeaseGrant = new() { ID = lease, TTL = ttlSeconds } }, Wait);
        return lease;

        void Wait()
        {
            if (renewals-- > 0)
            {
                world.Later(ttlSeconds * Second / 3, Renew);
            }
        }

        void Renew()
        {
            member.KeepAlive(lease, _ => world.Count("operations done"));
            Wait();
        }
    }
}
