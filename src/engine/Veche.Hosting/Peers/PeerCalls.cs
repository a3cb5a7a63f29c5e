using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>One kind of call between members.</summary>
/// <param name="Prefix">What its requests begin with. It is on the wire, so it is never reused.</param>
/// <param name="Answer">Is given the caller and the whole request.</param>
internal sealed record PeerCall(byte[] Prefix, Func<MemberId, ReadOnlyMemory<byte>, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> Answer);

/// <summary>The calls that a member answers, by prefix. All are added before it listens.</summary>
/// <param name="application">Answers all other calls; null refuses them.</param>
internal sealed class PeerCalls(ICallHandler? application) : ICallHandler
{
    private readonly List<PeerCall> _calls = [];

    /// <exception cref="ArgumentException">A request could match two calls.</exception>
    public void Add(params IEnumerable<PeerCall?> calls)
    {
        foreach (PeerCall call in calls.OfType<PeerCall>())
        {
            if (_calls.Exists(known => known.Prefix.AsSpan().StartsWith(call.Prefix) || call.Prefix.AsSpan().StartsWith(known.Prefix)))
            {
                throw new ArgumentException($"The prefix {Convert.ToHexString(call.Prefix)} overlaps that of another call.", nameof(calls));
            }

            _calls.Add(call);
        }
    }

    public ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        foreach (PeerCall call in _calls)
        {
            if (request.Span.StartsWith(call.Prefix))
            {
                return call.Answer(from, request, cancellationToken);
            }
        }

        return application is null
            ? throw new RefusedException(RefusalReason.Unreachable, "this member answers no calls of this kind")
            : application.HandleAsync(from, request, cancellationToken);
    }
}
