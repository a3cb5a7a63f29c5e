namespace Veche.Store.Mvcc;

/// <summary>What one walk over the index spends on versions that it does not want.</summary>
internal sealed class WalkCost
{
    /// <summary>Beyond this the walk stops before the next key.</summary>
    public long MaxSteps { get; init; } = long.MaxValue;

    public long Steps { get; set; }

    /// <summary>What is left of the range if the walk has stopped for its cost.</summary>
    public KeyRange? Rest { get; set; }
}
