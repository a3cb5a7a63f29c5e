using System.Collections;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Veche.Embedding.Testing.Values;

/// <summary>Copies an object graph into a <see cref="Value"/>, breadth first, so that a long linked list needs no stack.</summary>
internal sealed class ValueCopier
{
    public const int MaxValues = 1_000_000;

    /// <summary>Computed properties can return new objects without end.</summary>
    private const int MaxComputedDepth = 3;

    private readonly Dictionary<object, Value> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(object Original, Value Copy, int ComputedDepth)> _pending = new();
    private readonly Func<string, bool> _isIgnored;
    private readonly bool _readableOnly;
    private readonly bool _keepsOrder;
    private int _count;

    private ValueCopier(Func<string, bool> isIgnored, bool readableOnly, bool keepsOrder)
    {
        _isIgnored = isIgnored;
        _readableOnly = readableOnly;
        _keepsOrder = keepsOrder;
    }

    /// <summary>Copies all fields, private ones too.</summary>
    public static Value Fields(object? original, Func<string, bool>? isIgnored = null) => original is null or string or int or long or bool
        ? new Value(ValueKind.Scalar, original)
        : new ValueCopier(isIgnored ?? (static _ => false), readableOnly: false, keepsOrder: true).Copy(original);

    /// <summary>
    /// Copies what an application can read. By default order does not count: a property such as
    /// <c>_orders.Values.ToList()</c> has the order of a hash table.
    /// </summary>
    public static Value Readable(object? original, Func<string, bool> isIgnored, bool keepsOrder = false) =>
        new ValueCopier(isIgnored, readableOnly: true, keepsOrder).Copy(original);

    private Value Copy(object? original)
    {
        Value root = Begin(original, 0);
        while (_pending.TryDequeue(out (object Original, Value Copy, int ComputedDepth) next))
        {
            if (next.Copy.Kind == ValueKind.Object)
            {
                CopyMembers(next.Original, next.Copy, next.ComputedDepth);
            }
            else
            {
                CopyElements((IEnumerable)next.Original, next.Copy, next.ComputedDepth);
            }
        }

        return root;
    }

    private Value Begin(object? original, int computedDepth)
    {
        if (++_count > MaxValues)
        {
            throw new InvalidOperationException(
                $"The state has more than {MaxValues:N0} values, too many to compare. Simulate a smaller state, or exclude members with Ignore().");
        }

        original = Simplify(original);
        if (original is null or string or int or long or Verbatim)
        {
            return new Value(ValueKind.Scalar, original);
        }

        TypeLayout layout = TypeLayout.Of(original.GetType());
        if (layout.Kind is ValueKind.Scalar or ValueKind.Opaque || computedDepth > MaxComputedDepth)
        {
            return layout.Kind == ValueKind.Scalar ? new Value(ValueKind.Scalar, original) : new Value(ValueKind.Opaque, typeName: layout.Name);
        }

        if (!_copies.TryGetValue(original, out Value? copy))
        {
            ValueKind kind = !_keepsOrder && layout.Kind == ValueKind.Sequence ? ValueKind.Set : layout.Kind;
            _copies[original] = copy = new Value(kind, typeName: kind == ValueKind.Object ? layout.Name : string.Empty)
            {
                KeyComparer = _readableOnly ? null : KeyComparerOf(original, layout),
            };
            _pending.Enqueue((original, copy, computedDepth));
        }

        return copy;
    }

    private void CopyMembers(object original, Value copy, int computedDepth)
    {
        TypeLayout layout = TypeLayout.Of(original.GetType());
        foreach (DataMember member in (_readableOnly ? layout.Readable : layout.Fields).Where(member => !_isIgnored(member.Name)))
        {
            object? value;
            try
            {
                value = member.Get(original);
            }
            catch (TargetInvocationException exception)
            {
                // Such as First() of an empty queue: it has to throw at every replica.
                value = Thrown(exception.InnerException!);
            }

            copy.Parts.Add(new Part(member.Name, Begin(value, computedDepth + (member.IsComputed ? 1 : 0))));
        }
    }

    private void CopyElements(IEnumerable original, Value copy, int computedDepth)
    {
        List<object?> elements = [];
        try
        {
            elements.AddRange(original.Cast<object?>().Take(MaxValues));
        }
        catch (Exception exception)
        {
            copy.Parts.Add(new Part(string.Empty, Begin(Thrown(exception), computedDepth)));
            return;
        }

        foreach (object? element in elements)
        {
            if (copy.Kind == ValueKind.Map && TypeLayout.Of(element!.GetType()).Fields is [DataMember key, DataMember value])
            {
                copy.Parts.Add(new Part(Fields(key.Get(element)).Render(), Begin(value.Get(element), computedDepth)));
            }
            else
            {
                copy.Parts.Add(new Part(string.Empty, Begin(element, computedDepth)));
            }
        }
    }

    /// <summary>Replaces the framework's types that hold data but are neither scalars nor collections.</summary>
    private static object? Simplify(object? original) => original switch
    {
        null or string or int or long => original,
        byte[] bytes => Bytes(bytes),
        StringBuilder text => text.ToString(),
        JsonNode json => new Verbatim(json.ToJsonString()),
        JsonElement { ValueKind: JsonValueKind.Object or JsonValueKind.Array } json => Simplify(JsonNode.Parse(json.GetRawText())),
        JsonElement json => new Verbatim(json.ToString()),
        Exception exception => new Verbatim($"{exception.GetType().Name}: {exception.Message}"),
        _ when !original.GetType().IsGenericType => original,
        _ when TypeLayout.IsGeneric(original.GetType(), typeof(ReadOnlyMemory<>)) || TypeLayout.IsGeneric(original.GetType(), typeof(Memory<>)) =>
            Simplify(original.GetType().GetMethod(nameof(Memory<>.ToArray))!.Invoke(original, null)),
        _ when TypeLayout.IsGeneric(original.GetType(), typeof(PriorityQueue<,>)) =>
            original.GetType().GetProperty(nameof(PriorityQueue<,>.UnorderedItems))!.GetValue(original),
        _ => original,
    };

    private static Verbatim Bytes(byte[] bytes) => new(
        bytes.Length > 0 && !bytes.AsSpan().ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? $"`{Encoding.ASCII.GetString(bytes)}`"
            : $"0x{Convert.ToHexStringLower(bytes)}");

    private static Verbatim Thrown(Exception exception) => new($"(throws {exception.GetType().Name})");

    /// <summary>A scalar that is shown without quotes.</summary>
    private sealed record Verbatim(string Text)
    {
        public override string ToString() => Text;
    }

    private static string? KeyComparerOf(object collection, TypeLayout layout) => layout.Comparer?.GetValue(collection) switch
    {
        StringComparer comparer when comparer.Equals("a", "A") => "ignores the case of its keys",
        StringComparer comparer when comparer == StringComparer.Ordinal && layout.Comparer.PropertyType == typeof(IComparer<string>) => "sorts its keys ordinally",
        _ => null,
    };
}
