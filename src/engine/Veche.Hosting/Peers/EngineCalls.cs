using Veche.Hosting.Peers;
using Veche.Raft;

namespace Veche.Hosting;

/// <summary>
/// One kind of the engine's own calls between members. They travel as ordinary calls, which every version carries. Request and answer begin with a magic number
/// that sets them apart from the application's.
/// </summary>
internal interface IEngineCalls
{
    ReadOnlySpan<byte> Magic { get; }

    /// <summary>Must return at once.</summary>
    byte[] Answer(MemberId from, Stream request);

    /// <summary>For an answer that may take longer.</summary>
    ValueTask<byte[]> AnswerAsync(MemberId from, Stream request) => new(Answer(from, request));
}

internal static class EngineCalls
{
    /// <summary>Follows the magic number in an answer. At an earlier version the application's handler answers, and may echo the request.</summary>
    public const byte AnswerMark = 0xA5;

    public static PeerCall ToPeerCall(this IEngineCalls calls) => new([.. calls.Magic], async (from, request, _) =>
    {
        using var body = new MemoryStream(request[calls.Magic.Length..].ToArray());
        byte[] answer = await calls.AnswerAsync(from, body).ConfigureAwait(false);
        return (byte[])[.. calls.Magic, AnswerMark, .. answer];
    });

    /// <summary>Null when the member does not answer within an election timeout, or does not know the call.</summary>
    public static async Task<T?> TryAskAsync<T>(
        this IEngineCalls calls, IReplicaHost host, ReplicaHostOptions options, MemberId member, byte[] request, Func<Stream, T?> read)
        where T : class
    {
        byte[] start = [.. calls.Magic, AnswerMark];
        using Deadline limit = options.Clock.Limit(options.ElectionTimeoutMs);
        try
        {
            ReadOnlyMemory<byte> answer = await host.CallAsync(member, (byte[])[.. calls.Magic, .. request], limit.Token).ConfigureAwait(false);
            using var body = new MemoryStream(answer.ToArray()) { Position = start.Length };
            return answer.Span.StartsWith(start) ? read(body) : null;
        }
        catch (Exception exception) when (exception is RefusedException or OperationCanceledException or IOException or FormatException)
        {
            return null;
        }
    }
}
