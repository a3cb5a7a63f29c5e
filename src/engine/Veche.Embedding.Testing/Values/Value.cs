using System.Globalization;

namespace Veche.Embedding.Testing.Values;

internal enum ValueKind
{
    /// <summary>Compared with <see cref="object.Equals(object?, object?)"/>.</summary>
    Scalar,

    /// <summary>A lock, a connection, a delegate: not data, and equal to everything.</summary>
    Opaque,

    Object,

    Sequence,

    /// <summary>A collection whose order does not count.</summary>
    Set,

    Map,
}

/// <summary>An object's member by name, a map's value by rendered key, or a collection's element without a name.</summary>
internal sealed record Part(string Name, Value Value);

/// <summary>A copy of an object graph that later commands cannot change. It has cycles where the original had.</summary>
internal sealed class Value(ValueKind kind, object? scalar = null, string typeName = "")
{
    private const int MaxRenderedDepth = 6;
    private const int MaxShownLength = 300;

    public ValueKind Kind => kind;

    public object? Scalar => scalar;

    public string TypeName => typeName;

    /// <summary>What the comparer of a set or a dictionary does, in words; null when it acts like the default.</summary>
    public string? KeyComparer { get; init; }

    /// <summary>In their original order.</summary>
    public List<Part> Parts => field ??= [];

    /// <summary>The parts in an order that does not depend on hashing.</summary>
    public IReadOnlyList<Part> SortedParts => Kind switch
    {
        ValueKind.Map => [.. Parts.OrderBy(static part => part.Name, StringComparer.Ordinal)],
        ValueKind.Set when Parts.Count > 1 => [.. Parts.OrderBy(static part => part.Value.Render(), StringComparer.Ordinal)],
        _ => Parts,
    };

    /// <summary>This value and all inside it, each once.</summary>
    public IEnumerable<Value> Reachable()
    {
        HashSet<Value> seen = [this];
        Queue<Value> pending = new(seen);
        while (pending.TryDequeue(out Value? value))
        {
            yield return value;
            foreach (Part part in value.Parts.Where(part => seen.Add(part.Value)))
            {
                pending.Enqueue(part.Value);
            }
        }
    }

    /// <summary>For messages.</summary>
    public override string ToString() => Render() is var text && text.Length > MaxShownLength ? $"{text[..MaxShownLength]}…" : text;

    /// <summary>The same text for equal values.</summary>
    public string Render(int depth = 0)
    {
        if (Kind is ValueKind.Scalar or ValueKind.Opaque)
        {
            return Kind == ValueKind.Opaque ? $"({TypeName})" : RenderScalar();
        }

        if (depth == MaxRenderedDepth)
        {
            return "…";
        }

        string separator = Kind switch { ValueKind.Object => " = ", ValueKind.Map => ": ", _ => string.Empty };
        IEnumerable<string> parts = Parts.Select(part => $"{part.Name}{separator}{part.Value.Render(depth + 1)}");
        string joined = string.Join(", ", Kind is ValueKind.Set or ValueKind.Map ? parts.Order(StringComparer.Ordinal) : parts);
        return Kind switch
        {
            ValueKind.Object => (Parts.Count == 0 ? $"{TypeName} {{ }}" : $"{TypeName} {{ {joined} }}").TrimStart(),
            ValueKind.Map => $"{{{joined}}}",
            _ => $"[{joined}]",
        };
    }

    private string RenderScalar() => Scalar switch
    {
        null => "null",
        bool truth => truth ? "true" : "false",
        string text => $"\"{text.ReplaceLineEndings("\\n")}\"",
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        DateTime time => time.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        DateTimeOffset time => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture),
        _ => Convert.ToString(Scalar, CultureInfo.InvariantCulture) ?? string.Empty,
    };
}
