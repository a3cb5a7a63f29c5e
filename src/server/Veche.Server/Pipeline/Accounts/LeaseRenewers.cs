using Veche.Api.Accounts;
using Veche.Hosting;

namespace Veche.Server.Accounts;

/// <summary>Which client last renewed a lease at this member. Two generations bound the memory, and keep the most recent leases.</summary>
internal sealed class LeaseRenewers(MemberClock clock)
{
    public const int MinKept = 16_384;

    private readonly Lock _lock = new();
    private Dictionary<long, Renewal> _young = [];
    private Dictionary<long, Renewal> _old = [];

    public void Note(long lease, byte[] client, int port)
    {
        lock (_lock)
        {
            _young[lease] = new Renewal(client, port, clock.NowNs);
            if (_young.Count == MinKept)
            {
                (_young, _old) = (_old, _young);
                _young.Clear();
            }
        }
    }

    public Renewer? Find(long lease, string member)
    {
        lock (_lock)
        {
            return !_young.TryGetValue(lease, out Renewal last) && !_old.TryGetValue(lease, out last) ? null : new Renewer
            {
                Lease = lease,
                Client = ClientName.Parser.ParseFrom(last.Client),
                Port = last.Port,
                Member = member,
                AgeMs = (clock.NowNs - last.AtNs) / 1_000_000,
            };
        }
    }

    private readonly record struct Renewal(byte[] Client, int Port, long AtNs);
}
