using Grpc.Core;

namespace Veche.Proxy.Members;

/// <summary>The members, of whom one serves everything until it fails. So clients of one proxy see one member's view, and few connections are open.</summary>
internal sealed class MemberPool : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Func<MemberAddress, MemberLink> _connect;
    private readonly ProxyLog _log;
    private MemberLink[] _members;
    private int _current;

    public MemberPool(IEnumerable<MemberAddress> addresses, Func<MemberAddress, MemberLink> connect, ProxyLog log)
    {
        _connect = connect;
        _log = log;
        _members = [.. addresses.Select(connect)];

        // Many proxies should not all begin with the first.
        _current = Random.Shared.Next(_members.Length);
    }

    public int Count => _members.Length;

    public MemberLink Current
    {
        get
        {
            lock (_lock)
            {
                return _members[_current];
            }
        }
    }

    /// <summary>Leaves a member that has failed for the next one. Nothing happens when somebody else has done so already.</summary>
    public void MoveOn(MemberLink failed, string reason)
    {
        if (!failed.HasFailed)
        {
            failed.HasFailed = true;
            _log.MemberLeft(failed.Address.Text, reason);
        }

        lock (_lock)
        {
            if (ReferenceEquals(_members[_current], failed))
            {
                _current = (_current + 1) % _members.Length;
            }
        }
    }

    /// <summary>Takes another list of members. Connections to those who stay are kept; those to others end with the calls on them.</summary>
    /// <returns>Whether anything has changed.</returns>
    public bool Replace(IReadOnlyList<MemberAddress> addresses)
    {
        lock (_lock)
        {
            HashSet<string> places = [.. addresses.Select(static address => address.Place)];
            if (places.Count == 0 || places.SetEquals(_members.Select(static member => member.Address.Place)))
            {
                return false;
            }

            MemberLink current = _members[_current];
            _members = [.. addresses.Select(address => _members.FirstOrDefault(member => member.Address.Place == address.Place) ?? _connect(address))];
            _current = Math.Max(0, Array.IndexOf(_members, current));
            return true;
        }
    }

    /// <summary>A call of the proxy itself; each member is tried once while none is there.</summary>
    /// <exception cref="RpcException">No member could do it, or one refused.</exception>
    public async Task<T> CallAsync<T>(Func<CallInvoker, AsyncUnaryCall<T>> call)
    {
        for (int left = Count; ; left--)
        {
            MemberLink member = Current;
            try
            {
                T answer = await call(member.Invoker).ConfigureAwait(false);
                member.HasFailed = false;
                return answer;
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.Unavailable)
            {
                MoveOn(member, exception.Status.Detail);
                if (left <= 1)
                {
                    throw;
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (MemberLink member in _members)
        {
            member.Dispose();
        }
    }
}
