using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Veche.Log;

namespace Veche.Replica;

/// <summary>
/// Carries the comparers of a state's sets and dictionaries through its JSON. The initial state tells those that it has. The framework's string comparers of
/// all others are named in a first property, <c>"$comparers":{PATH:NAME}</c>, which earlier versions ignore.
/// </summary>
internal sealed class KeyComparers(JsonShape root, object? initial)
{
    private const int MaxHeadBytes = 1 << 20;

    private static readonly (string Name, StringComparer? Comparer)[] Named =
    [
        ("Default", null),
        ("Ordinal", StringComparer.Ordinal),
        ("OrdinalIgnoreCase", StringComparer.OrdinalIgnoreCase),
        ("InvariantCulture", StringComparer.InvariantCulture),
        ("InvariantCultureIgnoreCase", StringComparer.InvariantCultureIgnoreCase),
    ];

    /// <summary>Options are expensive to create, and a simulation loads thousands of states.</summary>
    private static volatile Tuple<JsonShape, Dictionary<string, object?>, JsonTypeInfo>? _lastFormat;

    private readonly Dictionary<string, object?> _initial = Find(root, initial, []);

    private static ReadOnlySpan<byte> Head => "{\"$comparers\":"u8;

    private bool TakesHead => root is { Discriminator: null, Info.Kind: JsonTypeInfoKind.Object, Info.Options.ReferenceHandler: null }
        && (root.Info.UnmappedMemberHandling ?? root.Info.Options.UnmappedMemberHandling) == JsonUnmappedMemberHandling.Skip;

    public void Write(Stream destination, object? state)
    {
        JsonObject names = [];
        foreach ((string path, object? comparer) in (TakesHead ? Find(root, state, []) : []).OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (!Equals(comparer, _initial.GetValueOrDefault(path)) && Array.Find(Named, named => Equals(named.Comparer, comparer)).Name is { } name)
            {
                names[path] = name;
            }
        }

        if (names.Count == 0)
        {
            JsonSerializer.Serialize(destination, state, root.Info);
            return;
        }

        destination.Write([.. Head, .. Encoding.UTF8.GetBytes(names.ToJsonString())]);
        using var rest = new FurtherProperties(destination);
        JsonSerializer.Serialize(rest, state, root.Info);
        rest.End();
    }

    /// <summary>Reads what <see cref="Write"/> wrote. <paramref name="copy"/> gets the JSON without the names of comparers.</summary>
    public object? Read(Stream source, Stream? copy)
    {
        byte[] start = new byte[Head.Length];
        start = start[..source.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        Dictionary<string, object?> comparers = new(_initial);
        if (Head.SequenceEqual(start))
        {
            start = [(byte)'{'];
            foreach ((string path, JsonNode? name) in ReadNames(source))
            {
                comparers[path] = Array.Find(Named, named => named.Name == (string?)name).Comparer;
            }
        }

        using var json = new PrefixedStream(start, source) { Copy = copy };
        return JsonSerializer.Deserialize(json, FormatWith(comparers));
    }

    private static JsonObject ReadNames(Stream source)
    {
        List<byte> bytes = [];
        while (bytes is not [.., (byte)'"', (byte)'}', (byte)','])
        {
            int next = source.ReadByte();
            bytes.Add(next >= 0 && bytes.Count < MaxHeadBytes ? (byte)next : throw new InvalidDataException("the snapshot's list of comparers has no end"));
        }

        return JsonNode.Parse(bytes[..^1].ToArray())!.AsObject();
    }

    /// <summary>The comparer at each path; null for the default.</summary>
    private static Dictionary<string, object?> Find(JsonShape? shape, object? value, Dictionary<string, object?> found)
    {
        if (value is null || shape is not { HasKeys: true, Info.Options.ReferenceHandler: null })
        {
            return found;
        }

        if (KeyedCollection.IsOne(shape.Info) && KeyedCollection.ComparerOf(value) is var comparer && (comparer is not null || value is not ICollection { Count: 0 }))
        {
            found[shape.Path] = found.TryGetValue(shape.Path, out object? other) ? Common(comparer, other) : comparer;
        }

        if (shape.Element is { HasKeys: true } element && ((value as IDictionary)?.Values ?? value) is IEnumerable elements)
        {
            foreach (object? each in elements)
            {
                Find(element, each, found);
            }
        }

        JsonShape actual = shape.Variants.Values.FirstOrDefault(variant => variant.Value?.Info.Type == value.GetType()).Value ?? shape;
        foreach (JsonShape.Property property in actual.Properties.Values.Where(static property => property is { IsStored: true, Value.HasKeys: true }))
        {
            Find(property.Value, property.Info.Get!(value), found);
        }

        return found;
    }

    /// <summary>For collections that are read alike and had different comparers: one that takes no two keys for the same.</summary>
    private static object? Common(object? one, object? other)
    {
        if (Equals(one, other))
        {
            return one;
        }

        return (one ?? other) is StringComparer ? StringComparer.Ordinal : null;
    }

    private JsonTypeInfo FormatWith(Dictionary<string, object?> comparers)
    {
        if (comparers.Values.All(static comparer => comparer is null))
        {
            return root.Info;
        }

        if (_lastFormat is { } last && last.Item1 == root && last.Item2.SequenceEqual(comparers))
        {
            return last.Item3;
        }

        // A converter belongs to a property, or else to all values of a type.
        Dictionary<(Type Type, string? Property), KeyedCollection> converters = root.Shapes
            .Where(shape => KeyedCollection.IsOne(shape.Info) && (shape.Owner is not null || comparers.ContainsKey(shape.Path)))
            .GroupBy(static shape => (shape.Owner?.DeclaringType ?? shape.Info.Type, shape.Owner?.Name))
            .ToDictionary(static alike => alike.Key, alike => new KeyedCollection(
                alike.First().Info, alike.Where(shape => comparers.ContainsKey(shape.Path)).Select(shape => comparers[shape.Path]).DefaultIfEmpty().Aggregate(Common)));
        KeyedCollection[] ofTypes = [.. converters.Where(static pair => pair.Key.Property is null && !pair.Value.IsDefault).Select(static pair => pair.Value)];
        var options = new JsonSerializerOptions(root.Info.Options);
        Array.ForEach(ofTypes, options.Converters.Add);
        options.TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(type =>
        {
            foreach (JsonPropertyInfo property in type.Properties.Where(static property => property.Set is not null || property.AssociatedParameter is not null))
            {
                if (converters.GetValueOrDefault((property.DeclaringType, property.Name)) is { } converter
                    && (!converter.IsDefault || ofTypes.Any(other => other.CanConvert(property.PropertyType))))
                {
                    property.CustomConverter = converter;
                }
            }
        });
        options.MakeReadOnly();
        JsonTypeInfo format = options.GetTypeInfo(root.Info.Type);
        _lastFormat = Tuple.Create(root, comparers, format);
        return format;
    }

    /// <summary>Passes an object's JSON on with a comma in place of its opening brace.</summary>
    private sealed class FurtherProperties(Stream destination) : BlockStream(16 << 10)
    {
        private bool _hasBegun;

        public void End() => EndContent();

        protected override void WriteBlock(Span<byte> block)
        {
            block[HeaderLength] = _hasBegun ? block[HeaderLength] : (byte)',';
            _hasBegun = true;
            destination.Write(block[HeaderLength..]);
        }
    }
}
