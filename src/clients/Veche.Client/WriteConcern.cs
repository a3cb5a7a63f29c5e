using System.Globalization;

namespace Veche.Client;

/// <summary>When a write is acknowledged. Weaker levels are faster, and a failure may roll more back.</summary>
public sealed record WriteConcern
{
    private WriteConcern(string text) => Text = text;

    /// <summary>Acknowledged on receipt, with no guarantee.</summary>
    public static WriteConcern None { get; } = new("none");

    /// <summary>The write is in the leader's memory.</summary>
    public static WriteConcern Leader { get; } = new("leader");

    /// <summary>The write is on the leader's disk.</summary>
    public static WriteConcern LeaderFsync { get; } = new("leader+fsync");

    /// <summary>A majority has the write in memory.</summary>
    public static WriteConcern MajorityMemory { get; } = new("majority-memory");

    /// <summary>A majority has the write on disk: it survives any failure that leaves a majority. The servers' default.</summary>
    public static WriteConcern Majority { get; } = new("majority");

    /// <summary>Every member has the write on disk.</summary>
    public static WriteConcern All { get; } = new("all");

    /// <summary>The value that is sent to the server.</summary>
    public string Text { get; }

    /// <summary>It is answered before the commit, which only a plain put can be.</summary>
    internal bool IsEarly => Text is "none" or "leader" or "leader+fsync" or "majority-memory" or "1";

    /// <summary>Also requires that the members which count toward this concern have applied the write.</summary>
    public WriteConcern Applied => Text.EndsWith("+applied", StringComparison.Ordinal) ? this : new WriteConcern(Text + "+applied");

    /// <summary>This many members have the write on disk, the leader included. At least 1.</summary>
    public static WriteConcern Members(int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        return new WriteConcern(count.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Members in this many zones have the write on disk. At least 1.</summary>
    public static WriteConcern Zones(int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        return new WriteConcern("zones:" + count.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>This many of the named members have the write on disk.</summary>
    public static WriteConcern Any(int count, params IReadOnlyList<string> names)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, names.Count);
        return names.All(static name => name.Length > 0 && !name.AsSpan().ContainsAny(",() ;"))
            ? new WriteConcern($"any:{count.ToString(CultureInfo.InvariantCulture)}({string.Join(',', names)})")
            : throw new ArgumentException("A member name must not be empty or contain a comma, parenthesis, semicolon or space.", nameof(names));
    }

    /// <inheritdoc/>
    public override string ToString() => Text;
}
