using Veche.Api;
using Veche.Api.Commands;
using Veche.Simulation.Clients;
using Veche.Simulation.Faults;
using Veche.Store;

namespace Veche.Simulation.Sites;

/// <summary>Clients that have the endpoints of all clusters, and write to any member: the cluster's role alone decides what is accepted.</summary>
internal sealed class SiteClients(StandbyScenario world, SimulationRandom random)
{
    private const int Keys = 10;
    private const int Leases = 5;

    private readonly AuthMaker _auth = new(random, Keys);
    private readonly Queue<AuthCommand> _firstUsers = [];
    private long _value = ValueBytes.Empty;
    private bool _isStopped;

    /// <summary>How many writes were answered with success.</summary>
    public long Acknowledged { get; private set; }

    public void Start() => world.Later(random.Exponential(world.Habits.WriteMs * 500_000L), () =>
    {
        if (!_isStopped)
        {
            Write(random.Pick(world.Members.FindAll(static member => member.Site.HasJoined)));
            Start();
        }
    });

    public void Stop() => _isStopped = true;

    private void Write(SiteMember member)
    {
        if (member.Standby is not { RefusesClients: false })
        {
            return;
        }

        Command command = Draw(member.Store);
        command.Caller = StandbyScenario.Itself;
        member.Propose(command, result =>
        {
            if (result is not (null or StoreError))
            {
                Acknowledged++;
                world.Count("operations done");
            }
        });
    }

    private Command Draw(KeyValueStore store)
    {
        if (random.Chance(world.Habits.CompactionShare))
        {
            return new Command { Compact = new CompactionRequest { Revision = Math.Max(1, store.CurrentRevision - random.Pick([0, 1, 5, 30])) } };
        }

        // Few lease ids, so that one is granted again with another TTL while the standby lags.
        return random.Below(20) switch
        {
            < 9 => new Command { Put = Put(random.Below(Keys)) },
            < 12 => new Command { Txn = Transaction() },
            < 14 => new Command { DeleteRange = Delete(random.Below(Keys), random.Between(1, 3)) },
            < 16 => new Command { LeaseGrant = new LeaseGrantRequest { ID = random.Between(1, Leases), TTL = random.Between(5, 60) } },
            16 => new Command { LeaseRevoke = new LeaseRevokeRequest { ID = random.Between(1, Leases) } },
            _ => new Command { Auth = Users(store) },
        };
    }

    private AuthCommand Users(KeyValueStore store)
    {
        if (_firstUsers.Count == 0 && !store.Auth.IsEnabled && random.Chance(0.3))
        {
            _auth.Beginning().ToList().ForEach(_firstUsers.Enqueue);
        }

        return _firstUsers.TryDequeue(out AuthCommand? next) ? next : random.Below(8) switch
        {
            0 => new AuthCommand { Enable = new AuthEnableRequest() },
            1 => new AuthCommand { Disable = new AuthDisableRequest() },
            _ => _auth.Senseless(),
        };
    }

    private TxnRequest Transaction()
    {
        int key = random.Below(Keys);
        return new TxnRequest
        {
            Compare = { new Compare { Key = KeyNames.Bytes(key), Result = Compare.Types.CompareResult.Greater, Version = random.Below(3) } },
            Success = { new RequestOp { RequestPut = Put(key) }, new RequestOp { RequestDeleteRange = Delete(key + 1, 2) } },
            Failure = { Enumerable.Range(key, 3).Select(each => new RequestOp { RequestPut = Put(each) }) },
        };
    }

    private PutRequest Put(int key) =>
        new() { Key = KeyNames.Bytes(key), Value = ValueBytes.Of(_value++), Lease = random.Chance(0.2) ? random.Between(1, Leases) : 0 };

    private static DeleteRangeRequest Delete(int key, int count) => new() { Key = KeyNames.Bytes(key), RangeEnd = KeyNames.Bytes(key + count) };
}
