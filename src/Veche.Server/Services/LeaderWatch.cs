using Grpc.Core;
using Veche.Hosting;
using Veche.Replica.Health;

namespace Veche.Server.Services;

/// <summary>
/// Ends a stream that this member cannot serve. A client that requires a leader hears that there is none, at the latest after three election timeouts, as in
/// etcd. etcd's Go client is also sent on where it would otherwise wait in silence: it reopens its streams by itself.
/// </summary>
internal sealed class LeaderWatch : IDisposable
{
    private const int Patience = 3;

    /// <summary>A lease may have only a few election timeouts left.</summary>
    private const int KeepAliveLooksPerTimeout = 4;

    private readonly MemberContext _member;
    private readonly CancellationTokenSource _stream;
    private readonly ITimer? _timer;
    private readonly bool _isKeepAlive;
    private readonly bool _requiresLeader;
    private readonly bool _reopens;
    private int _without;
    private volatile RpcException? _end;

    public LeaderWatch(MemberContext member, ServerCallContext context, CancellationTokenSource stream, bool isKeepAlive = false)
    {
        _member = member;
        _stream = stream;
        _isKeepAlive = isKeepAlive;
        _requiresLeader = context.RequestHeaders.GetValue("hasleader") == "true";
        _reopens = GoClient.Retries(context);
        if (_requiresLeader && member.Host.Status.Leader.IsNone)
        {
            throw Errors.NoLeader();
        }

        if (_requiresLeader || _reopens)
        {
            TimeSpan interval = TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs) / LooksPerTimeout;
            _timer = member.Clock.Time.CreateTimer(_ => Look(), null, interval, interval);
        }
    }

    private int LooksPerTimeout => _isKeepAlive ? KeepAliveLooksPerTimeout : 1;

    public void ThrowIfLost()
    {
        if (_end is { } end)
        {
            throw end;
        }
    }

    public void Dispose() => _timer?.Dispose();

    private RpcException? WhyEnd(MemberStatus status)
    {
        if (_requiresLeader && (_without >= Patience * LooksPerTimeout || status.Availability == Availability.CutOff))
        {
            return Errors.NoLeader();
        }

        // A keep-alive needs only the way to the leader, and a watch only this member's state.
        bool isStuck = _isKeepAlive ? status.Availability is Availability.Searching or Availability.CutOff : status.Availability == Availability.Behind;
        if (!isStuck)
        {
            return null;
        }

        // With a quorum down, no other member does better.
        if (_requiresLeader && !status.Configuration.HasCommitQuorum(voter => voter == _member.Identity.Self || _member.Host.IsConnected(voter)))
        {
            return Errors.NoLeader();
        }

        return _reopens ? new RpcException(GoClient.TryElsewhere) : Errors.AskAnother(status);
    }

    private void Look()
    {
        MemberStatus status = _member.Host.Status;
        _without = status.Leader.IsNone ? _without + 1 : 0;
        if (_end is null && WhyEnd(status) is { } end)
        {
            _end = end;
            try
            {
                _stream.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The stream ended in this very moment.
                _end = null;
            }
        }
    }
}
