using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>
/// Reads the headers of requests, those of one connection. A client that says the same as before sends the same bytes, which then need not be read again.
/// </summary>
internal sealed class RequestHeads(DirectCalls calls)
{
    /// <summary>As many kinds of calls as clients usually mix.</summary>
    private const int Kept = 4;

    private readonly (byte[] Block, int Version, RequestHead Head)[] _kept = new (byte[], int, RequestHead)[Kept];
    private int _next;

    /// <param name="decoder">The connection's.</param>
    /// <param name="block">The headers.</param>
    /// <param name="fields">Room to read them into.</param>
    public RequestHead Read(HeaderDecoder decoder, ReadOnlySpan<byte> block, List<HeaderField> fields)
    {
        foreach ((byte[] known, int version, RequestHead head) in _kept)
        {
            if (known is not null && version == decoder.Version && block.SequenceEqual(known))
            {
                return head;
            }
        }

        int before = decoder.Version;
        fields.Clear();
        decoder.Read(block, fields);
        var read = new RequestHead([.. fields], calls);
        if (decoder.Version == before)
        {
            _kept[_next] = (block.ToArray(), before, read);
            _next = (_next + 1) % Kept;
        }

        return read;
    }
}
