using System.Globalization;
using Veche.Api;

namespace Veche.Client;

/// <summary>The latest revision that a client has written or read. A token names only what every response header has, so no call needs to ask for one.</summary>
internal sealed class SeenRevision
{
    private readonly object _lock = new();
    private volatile ResponseHeader? _latest;
    private volatile bool _lacksLastWrite;

    public string? Token => TokenOf(_latest);

    /// <summary>The last write was answered before its commit, and so without a revision.</summary>
    public bool LacksLastWrite => _lacksLastWrite;

    public static string? TokenOf(ResponseHeader? header) => header is { Revision: > 0 }
        ? string.Create(CultureInfo.InvariantCulture, $"v1-{header.ClusterId:x}-{header.Revision:x}-0-{header.RaftTerm:x}")
        : null;

    public bool IsAfter(ResponseHeader? header) => _latest is { } latest && latest.ClusterId == header?.ClusterId && latest.Revision > header.Revision;

    public void Note(ResponseHeader? header, bool isWrite)
    {
        lock (_lock)
        {
            if (isWrite)
            {
                _lacksLastWrite = header is { Revision: 0 };
            }

            // Another cluster that takes a write has replaced the earlier one. One that only answers a read may be its standby.
            if (header is { Revision: > 0 } && (_latest is null || header.Revision > _latest.Revision || (isWrite && header.ClusterId != _latest.ClusterId)))
            {
                _latest = header;
            }
        }
    }
}
