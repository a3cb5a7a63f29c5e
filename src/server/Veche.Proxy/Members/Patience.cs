using Grpc.Core;

namespace Veche.Proxy.Members;

/// <summary>How a stream to the cluster is kept while members come and go.</summary>
internal sealed class Patience(MemberPool members, bool requiresLeader, TimeProvider time)
{
    /// <summary>A client that wants to know when there is no leader is told after this time; the others wait.</summary>
    private static readonly TimeSpan WithoutLeader = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private long _lostAt;
    private int _failures;

    /// <summary>A member has answered.</summary>
    public void Succeeded(MemberLink member)
    {
        _failures = 0;
        member.HasFailed = false;
    }

    /// <summary>Leaves the member for another. False when whoever uses the stream has to be told.</summary>
    public async ValueTask<bool> TryAgainAsync(MemberLink failed, Status status, CancellationToken cancellationToken)
    {
        if (status.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.Internal or StatusCode.Unknown
            or StatusCode.DeadlineExceeded or StatusCode.OK))
        {
            return false;
        }

        members.MoveOn(failed, status.Detail);
        if (_failures++ == 0)
        {
            _lostAt = time.GetTimestamp();
        }
        else if (requiresLeader && time.GetElapsedTime(_lostAt) > WithoutLeader)
        {
            return false;
        }

        if (_failures >= members.Count)
        {
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }

        return true;
    }
}
