using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica.Health;
using Veche.Simulation.Members;

namespace Veche.Simulation.Gray;

/// <summary>Makes every kind of call at the healthy members, and holds each to a bound.</summary>
internal sealed class CallJudge(GrayScenario world)
{
    private const long MaxStallNs = 5 * GrayScenario.Second;

    private long? _firstLateNs;

    /// <summary>Null while calls may take any time.</summary>
    public long? BoundNs { get; set; }

    /// <summary>The mean time between two calls.</summary>
    public long IntervalNs { get; set; } = 100_000_000;

    public static PutRequest Put(string key, long lease = 0) => new() { Key = ByteString.CopyFromUtf8(key), Lease = lease };

    public void Begin()
    {
        GrayMember member = world.Random.Pick(world.Healthy);
        switch (world.Random.Below(7))
        {
            case 0:
                member.Read(Timed(member, "linearizable read"));
                break;
            case 1:
                member.Read(Timed(member, "read by lease"), allowLease: true);
                break;
            case 2:
                member.Read(Timed(member, "bounded read"), maxEntriesBehind: 3);
                break;
            case 3:
                // As in the server: a barrier before the password is checked, and an entry for the token.
                member.Read(Timed(member, "login", () => member.Write(new Command { Put = Put("token") }, Timed(member, "login"))));
                break;
            case 4:
                Lock(member);
                break;
            default:
                // A watch, and a read with a causal token, wait for the revision at their own member.
                GrayMember watcher = world.Random.Pick(world.Healthy);
                member.Write(
                    new Command { Put = Put("key") },
                    Timed(member, "write", () => watcher.AwaitRevision(member.Store.CurrentRevision, Timed(watcher, "watch"))));
                break;
        }

        if (BoundNs is { } boundNs)
        {
            CheckAvailability(world.Random.Pick(world.Members), boundNs);
        }

        world.Later(world.Random.Below(2 * IntervalNs), Begin);
    }

    /// <summary>A healthy member refuses nothing. A sick one that keeps running answers in time, or sends its clients elsewhere.</summary>
    private void CheckAvailability(GrayMember member, long boundNs)
    {
        if (world.Healthy.Contains(member))
        {
            if (member.Replica!.Availability is not (Availability.Serving or Availability.Slow) and var availability)
            {
                Late("a healthy member refuses calls", $"{member.Id} is {availability}");
            }
        }
        else if (member is { IsInterrupted: false, State: MemberState.Up, Replica.Availability: Availability.Serving })
        {
            bool isAnswered = false;
            long askedNs = world.NowNs;
            member.Read(() => isAnswered = true);
            world.Later(2 * boundNs, () =>
            {
                if (!isAnswered && member.SentAwayNs < askedNs)
                {
                    Late("an unhealthy member holds calls that it cannot serve", $"a read at {member.Id} has taken {2 * boundNs / 1e9:F3} s");
                }
            });
        }
    }

    private void Lock(GrayMember member)
    {
        long lease = world.Leases.NextId();
        GrayMember other = world.Random.Pick(world.Healthy);
        member.Write(new Command { LeaseGrant = new() { ID = lease, TTL = 3600 } }, Timed(member, "grant", Acquire));

        void Acquire() => member.Write(new Command { Put = Put($"lock/{lease}", lease) }, Timed(member, "lock", Renew));
        void Renew() => KeepAlive(other, lease, lives: true, Release);
        void Release() => member.Write(new Command { LeaseRevoke = new() { ID = lease } }, Timed(member, "revocation", RenewAgain));
        void RenewAgain() => KeepAlive(other, lease, lives: false, then: null);
    }

    private void KeepAlive(GrayMember member, long lease, bool lives, Action? then)
    {
        Action answered = Timed(member, "keep-alive", then);
        member.KeepAlive(lease, ttlSeconds =>
        {
            if (ttlSeconds > 0 != lives)
            {
                throw world.Violated(lives ? "a lease was reported as gone that is there" : "a revoked lease was renewed", $"lease {lease} at {member.Id}");
            }

            answered();
        });
    }

    /// <summary>Loss that is too rare to act on can still stall a link for seconds, once. Then the calls of that time are late.</summary>
    private void Late(string property, string detail)
    {
        _firstLateNs ??= world.NowNs;
        world.Count(Excuses.LateCall);
        if (!world.Counts.ContainsKey(Sickness.Lossy) || world.NowNs - _firstLateNs > MaxStallNs)
        {
            throw world.Violated(property, detail);
        }
    }

    /// <summary>A call begins. Returns what takes its answer.</summary>
    private Action Timed(GrayMember member, string call, Action? then = null)
    {
        bool isAnswered = false;
        if (BoundNs is { } boundNs)
        {
            world.Later(boundNs, () =>
            {
                world.Count("calls held to a bound");
                if (!isAnswered)
                {
                    Late("a healthy member did not answer in time", $"a {call} at {member.Id} has taken {boundNs / 1e9:F3} s");
                }
            });
        }

        return () =>
        {
            isAnswered = true;
            world.Count("operations done");
            then?.Invoke();
        };
    }
}
