using Veche.Api;

namespace Veche.Client;

/// <summary>How a <see cref="Condition"/> compares the stored field, on the left, with the given one.</summary>
public enum CompareOperator
{
    /// <summary>Stored = given.</summary>
    Equal,

    /// <summary>Stored ≠ given.</summary>
    NotEqual,

    /// <summary>Stored &lt; given.</summary>
    Less,

    /// <summary>Stored &gt; given.</summary>
    Greater,
}

/// <summary>
/// A condition of a transaction. On a range it must be true of every key in the range. For a missing key or an empty range, the revisions, the version
/// and the lease count as 0, and every comparison of the value is false.
/// </summary>
public sealed class Condition
{
    private Condition(KeyRange range, CompareOperator comparison, Compare compare)
    {
        compare.Key = range.Start.Raw;
        compare.RangeEnd = range.End.Raw;
        compare.Result = comparison switch
        {
            CompareOperator.Equal => Compare.Types.CompareResult.Equal,
            CompareOperator.NotEqual => Compare.Types.CompareResult.NotEqual,
            CompareOperator.Less => Compare.Types.CompareResult.Less,
            CompareOperator.Greater => Compare.Types.CompareResult.Greater,
            _ => throw new ArgumentOutOfRangeException(nameof(comparison)),
        };
        Compare = compare;
    }

    internal Compare Compare { get; }

    /// <summary>The key exists.</summary>
    public static Condition Exists(Bytes key) => CreateRevision(KeyRange.Of(key), CompareOperator.NotEqual, 0);

    /// <summary>The key does not exist.</summary>
    public static Condition Missing(Bytes key) => CreatedAt(key, 0);

    /// <summary>The key was created at this revision, such as the fencing token of a lock or a leadership.</summary>
    public static Condition CreatedAt(Bytes key, long revision) => CreateRevision(KeyRange.Of(key), CompareOperator.Equal, revision);

    /// <summary>The key was last written at this revision: it has not changed since it was read.</summary>
    public static Condition ModifiedAt(Bytes key, long revision) => ModRevision(KeyRange.Of(key), CompareOperator.Equal, revision);

    /// <summary>The key has this value.</summary>
    public static Condition ValueIs(Bytes key, Bytes value) => Value(KeyRange.Of(key), CompareOperator.Equal, value);

    /// <summary>Compares the value, byte by byte.</summary>
    public static Condition Value(KeyRange range, CompareOperator comparison, Bytes value) =>
        new(range, comparison, new Compare { Target = Compare.Types.CompareTarget.Value, Value = value.Raw });

    /// <summary>Compares <see cref="Item.Version"/>.</summary>
    public static Condition Version(KeyRange range, CompareOperator comparison, long version) =>
        new(range, comparison, new Compare { Target = Compare.Types.CompareTarget.Version, Version = version });

    /// <summary>Compares <see cref="Item.CreateRevision"/>. Equal to 0 means that the range is empty.</summary>
    public static Condition CreateRevision(KeyRange range, CompareOperator comparison, long revision) =>
        new(range, comparison, new Compare { Target = Compare.Types.CompareTarget.Create, CreateRevision = revision });

    /// <summary>Compares <see cref="Item.ModRevision"/>.</summary>
    public static Condition ModRevision(KeyRange range, CompareOperator comparison, long revision) =>
        new(range, comparison, new Compare { Target = Compare.Types.CompareTarget.Mod, ModRevision = revision });

    /// <summary>Compares <see cref="Item.Lease"/>; 0 stands for no lease.</summary>
    public static Condition Lease(KeyRange range, CompareOperator comparison, long leaseId) =>
        new(range, comparison, new Compare { Target = Compare.Types.CompareTarget.Lease, Lease = leaseId });
}
