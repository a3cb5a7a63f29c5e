using Veche.Api;

namespace Veche.Client;

/// <summary>What a range is sorted by.</summary>
public enum SortField
{
    /// <summary>The key's bytes.</summary>
    Key,

    /// <summary><see cref="Item.Version"/>.</summary>
    Version,

    /// <summary><see cref="Item.CreateRevision"/>.</summary>
    CreateRevision,

    /// <summary><see cref="Item.ModRevision"/>.</summary>
    ModRevision,

    /// <summary>The value's bytes.</summary>
    Value,
}

/// <summary>Options of a range read. The server filters first, then sorts, then applies the limit.</summary>
public sealed record RangeOptions
{
    /// <summary>The maximum number of keys. Default 0: no limit.</summary>
    public long Limit { get; init; }

    /// <summary>Read as of this revision. Default 0: the current one.</summary>
    public long Revision { get; init; }

    /// <summary>Omit the values. Default false.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Return only the count. Default false.</summary>
    public bool CountOnly { get; init; }

    /// <summary>What to sort by. Default: the key. Any other order makes the server read the whole range.</summary>
    public SortField SortBy { get; init; }

    /// <summary>Sort in descending order. Default false.</summary>
    public bool Descending { get; init; }

    /// <summary>Only keys last written at or after this revision. Default 0: no bound.</summary>
    public long MinModRevision { get; init; }

    /// <summary>Only keys last written at or before this revision. Default 0: no bound.</summary>
    public long MaxModRevision { get; init; }

    /// <summary>Only keys created at or after this revision. Default 0: no bound.</summary>
    public long MinCreateRevision { get; init; }

    /// <summary>Only keys created at or before this revision. Default 0: no bound.</summary>
    public long MaxCreateRevision { get; init; }

    internal RangeRequest ToRequest(KeyRange range) => new()
    {
        Key = range.Start.Raw,
        RangeEnd = range.End.Raw,
        Limit = Limit,
        Revision = Revision,
        KeysOnly = KeysOnly,
        CountOnly = CountOnly,
        MinModRevision = MinModRevision,
        MaxModRevision = MaxModRevision,
        MinCreateRevision = MinCreateRevision,
        MaxCreateRevision = MaxCreateRevision,
        SortTarget = SortBy switch
        {
            SortField.Key => RangeRequest.Types.SortTarget.Key,
            SortField.Version => RangeRequest.Types.SortTarget.Version,
            SortField.CreateRevision => RangeRequest.Types.SortTarget.Create,
            SortField.ModRevision => RangeRequest.Types.SortTarget.Mod,
            SortField.Value => RangeRequest.Types.SortTarget.Value,
            _ => throw new ArgumentException($"{nameof(SortBy)} has the undefined value {SortBy}."),
        },

        // Without an order, etcd applies the limit before it sorts.
        SortOrder = Descending ? RangeRequest.Types.SortOrder.Descend
            : SortBy == SortField.Key ? RangeRequest.Types.SortOrder.None
            : RangeRequest.Types.SortOrder.Ascend,
    };
}
