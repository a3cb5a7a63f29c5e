using Veche.Raft;

namespace Veche.Replica.Peers;

/// <summary>
/// The addresses at which a member looks for its peers. A dialer tries all candidates in order. The handshake names the member that is wanted, so a stale
/// candidate costs time and nothing else. Thread-safe.
/// </summary>
/// <typeparam name="TAddress">An address, with value equality.</typeparam>
/// <param name="stored">What the member's log, state and settings say about a peer, best first.</param>
internal sealed class AddressBook<TAddress>(Func<MemberId, IEnumerable<TAddress>> stored)
    where TAddress : class
{
    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, TAddress> _overrides = [];
    private readonly Dictionary<MemberId, IReadOnlyList<TAddress>> _advertised = [];

    /// <summary>The application names an address, which is tried first from now on.</summary>
    public void Set(MemberId member, TAddress address)
    {
        lock (_lock)
        {
            _overrides[member] = address;
        }
    }

    /// <summary>
    /// A peer has connected and said where it listens. Connections carry messages one way, so a member that missed the entry with a peer's address could
    /// otherwise neither vote for that peer nor acknowledge the entry to it.
    /// </summary>
    public void Advertised(MemberId member, IReadOnlyList<TAddress> addresses)
    {
        lock (_lock)
        {
            if (_advertised.Count >= Configuration.MaxMembers && !_advertised.ContainsKey(member))
            {
                // Peers advertise again whenever they connect.
                _advertised.Clear();
            }

            _advertised[member] = addresses;
        }
    }

    /// <summary>A peer has answered at a seed. When all members have moved, none would connect and say where it listens.</summary>
    public void Found(MemberId member, TAddress address) => Advertised(member, [address]);

    /// <summary>Where to look for a member, best first; empty when nothing is known.</summary>
    public List<TAddress> CandidatesOf(MemberId member)
    {
        List<TAddress> candidates = [.. stored(member)];
        lock (_lock)
        {
            if (_overrides.TryGetValue(member, out TAddress? address))
            {
                candidates.Insert(0, address);
            }

            candidates.AddRange(_advertised.GetValueOrDefault(member, []));
        }

        return [.. candidates.Distinct()];
    }
}
