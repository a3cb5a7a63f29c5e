using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>Decodes the field blocks of one connection. A client that repeats its headers sends the same bytes, so the last few blocks are cached.</summary>
internal sealed class RequestHeads(DirectCalls? calls)
{
    /// <summary>As many kinds of calls as clients usually mix.</summary>
    private const int CachedHeads = 4;

    /// <summary>No connection is charged for the cache, so it holds only small heads.</summary>
    private const int MaxCachedBytes = 4 << 10;

    private readonly HeaderDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private readonly (byte[] Block, int Version, RequestHead Head)[] _cache = new (byte[], int, RequestHead)[CachedHeads];
    private int _next;

    /// <exception cref="Http2Exception">The block cannot be decoded.</exception>
    public RequestHead Read(ReadOnlySpan<byte> block)
    {
        int version = _decoder.Version;
        foreach ((byte[] cachedBlock, int cachedVersion, RequestHead cached) in _cache)
        {
            if (cachedBlock is not null && cachedVersion == version && block.SequenceEqual(cachedBlock))
            {
                return cached;
            }
        }

        bool fits = _decoder.Read(block, _fields);
        var head = new RequestHead([.. _fields], isTooLarge: !fits, calls);
        _fields.Clear();
        if (_decoder.Version == version && block.Length <= MaxCachedBytes && head.ListBytes <= MaxCachedBytes)
        {
            _cache[_next] = (block.ToArray(), version, head);
            _next = (_next + 1) % CachedHeads;
        }

        return head;
    }
}
