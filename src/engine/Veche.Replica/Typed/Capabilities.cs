using System.Collections.Immutable;
using System.Text;

namespace Veche.Replica;

/// <summary>What a member's code understands, or what a cluster has activated because all of its members do.</summary>
/// <param name="version">Of the rules, from 1.</param>
/// <param name="names">Commands, and the paths of properties and values in commands and in the state, such as <c>deposit.Bonus</c>.</param>
internal sealed class Capabilities(int version, IEnumerable<string> names)
{
    /// <summary>The engine's own: requests under any string.</summary>
    public const string StringKeys = "$keys";

    /// <summary>
    /// The engine's own: commands carry a time, handlers run in the invariant culture, each migration sees its own version, and a store's rejection is a
    /// result. Only code that needs it has it, because earlier versions of Veche cannot follow.
    /// </summary>
    public const string Context = "$context";

    /// <summary>The paths in the state begin with this.</summary>
    public const string State = "$state";

    public int Version => version;

    public ImmutableSortedSet<string> Names { get; } = names.ToImmutableSortedSet(StringComparer.Ordinal);

    public bool HasContext { get; } = names.Contains(Context, StringComparer.Ordinal);

    public static Capabilities CommonTo(IEnumerable<Capabilities> members) =>
        members.Aggregate(static (one, other) => new Capabilities(Math.Min(one.Version, other.Version), one.Names.Intersect(other.Names)));

    /// <summary>Reads what <see cref="ToBytes"/> wrote, and not a byte more.</summary>
    public static Capabilities Read(Stream source)
    {
        using var reader = new BinaryReader(source, Encoding.UTF8, leaveOpen: true);
        int version = reader.ReadInt32();
        List<string> names = [];
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            names.Add(reader.ReadString());
        }

        return new Capabilities(version, names);
    }

    /// <summary>A later version may drop names. Within one version they are only added.</summary>
    public bool Includes(Capabilities other) => Version > other.Version || (Version == other.Version && Names.IsSupersetOf(other.Names));

    /// <summary>What is active after an activation. One that comes late or twice takes nothing back.</summary>
    public Capabilities After(Capabilities activation) =>
        Includes(activation) ? this : activation.Version > Version ? activation : new Capabilities(Version, Names.Union(activation.Names));

    /// <summary>What this lacks of another, for a message.</summary>
    public string Lacks(Capabilities other)
    {
        const int MaxShown = 5;
        ImmutableSortedSet<string> missing = other.Names.Except(Names);
        return Version < other.Version ? $"version {other.Version}" : string.Join(", ", missing.Take(MaxShown)) + (missing.Count > MaxShown ? " and more" : "");
    }

    public byte[] ToBytes()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Version);
        writer.Write(Names.Count);
        foreach (string name in Names)
        {
            writer.Write(name);
        }

        return bytes.ToArray();
    }
}
