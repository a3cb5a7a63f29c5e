using Google.Protobuf;
using Veche.Api;

namespace Veche.Cli.Keys;

/// <summary>The keys of a cluster or a backup at one revision.</summary>
internal sealed record KeyState(long Revision, Func<RangeRequest, Task<RangeResponse>> ReadAsync)
{
    public static KeyState Of(Store.KeyValueStore backup, long revision) =>
        new(revision, request => Task.FromResult(backup.Range(request, new Api.Commands.Caller { IsMember = true })));
}

/// <summary>Reads a range in order, a page at a time. A page has as many keys as would have made the one before it 4 MiB.</summary>
internal sealed class KeyCursor(KeyState state, KeyRange keys, bool keysOnly = false)
{
    private const int PageBytes = 4 << 20;
    private const int MaxPageKeys = 4096;

    private RangeRequest? _request = new() { Key = keys.Key, RangeEnd = keys.End, Revision = state.Revision, KeysOnly = keysOnly, Limit = 4 };
    private Queue<KeyValue> _page = [];

    /// <summary>The next key; null at the end.</summary>
    public async ValueTask<ByteString?> PeekAsync()
    {
        if (_page.Count == 0 && _request is not null)
        {
            RangeResponse page = await state.ReadAsync(_request).ConfigureAwait(false);
            _page = new Queue<KeyValue>(page.Kvs);
            _request = !page.More ? null : new RangeRequest(_request)
            {
                Key = KeyRange.After(page.Kvs[^1].Key),
                Limit = Math.Clamp(_request.Limit * PageBytes / page.CalculateSize(), 1, Math.Min(4 * _request.Limit, MaxPageKeys)),
            };
        }

        return _page.TryPeek(out KeyValue? next) ? next.Key : null;
    }

    /// <summary>The next key of either cursor; null at the end of both.</summary>
    public async ValueTask<ByteString?> PeekLeastAsync(KeyCursor other)
    {
        ByteString? own = await PeekAsync().ConfigureAwait(false), theirs = await other.PeekAsync().ConfigureAwait(false);
        return own is null || (theirs is not null && theirs.Span.SequenceCompareTo(own.Span) < 0) ? theirs : own;
    }

    /// <summary>Moves past a key, and returns it if it is there.</summary>
    public async ValueTask<KeyValue?> TakeAsync(ByteString key)
    {
        while (await PeekAsync().ConfigureAwait(false) is { } next && next.Span.SequenceCompareTo(key.Span) <= 0)
        {
            if (_page.Dequeue() is var taken && next == key)
            {
                return taken;
            }
        }

        return null;
    }
}
