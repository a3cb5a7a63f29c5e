using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>
/// The properties, derived types and enum values that a type's JSON can have, each under a path such as <c>.Lines[].Price</c>. Members compare these paths, so
/// their spelling is a stored format. A type with a converter of its own has none.
/// </summary>
internal sealed class JsonShape
{
    /// <summary>In <see cref="Types"/>: a property that is written, and not read back.</summary>
    public const string Computed = "computed";

    /// <summary>Bounds the paths of types that refer to each other.</summary>
    private const int MaxDepth = 10;

    /// <summary>Of a dictionary whose keys are an enum: the path of each, by the names that it may have in JSON.</summary>
    private readonly Dictionary<string, string> _keys = new(StringComparer.OrdinalIgnoreCase);
    private JsonMeaning[]? _meanings;

    private JsonShape(string path, JsonTypeInfo info)
    {
        Path = path;
        Info = info;
    }

    public sealed record Property(string Path, JsonShape? Value, JsonPropertyInfo Info, bool IsStored);

    public JsonTypeInfo Info { get; }

    /// <summary>The property whose value this is; null for an element, a derived type and the root.</summary>
    public JsonPropertyInfo? Owner { get; private init; }

    /// <summary>It is or contains a set or a dictionary.</summary>
    public bool HasKeys { get; private set; }

    /// <summary>A path is <see cref="Computed"/>; set at the root only.</summary>
    public bool HasComputed { get; private set; }

    /// <summary>As <see cref="Types"/> would name it.</summary>
    public string TypeName => NameOf(Info.Type, Info.Options);

    public string Path { get; }

    /// <summary>The order of its elements means nothing, and may differ between equal values.</summary>
    public bool IsSet { get; private set; }

    /// <summary>Of a collection or a dictionary.</summary>
    public JsonShape? Element { get; private set; }

    public Dictionary<string, Property> Properties { get; } = [];

    /// <summary>Derived types by their discriminator, and enum values by their JSON.</summary>
    public Dictionary<string, (string Path, JsonShape? Value)> Variants { get; } = [];

    public string? Discriminator { get; private set; }

    /// <summary>All paths; filled at the root only.</summary>
    public List<string> Paths { get; } = [];

    /// <summary>The paths of the enum values that are a dictionary's keys, such as <c>.Limits[Gold]</c>; filled at the root only.</summary>
    public List<string> KeyPaths { get; } = [];

    /// <summary>The type at each path, or the name of the enum value; filled at the root only. Classes and collections may be renamed, and have no name.</summary>
    public Dictionary<string, string> Types { get; } = [];

    /// <summary>This shape and all below it; filled at the root only.</summary>
    public List<JsonShape> Shapes { get; } = [];

    /// <summary>Of this shape and all below it; for the root only.</summary>
    public JsonMeaning[] Meanings => _meanings ??= JsonMeanings.Of(this);

    public static bool IsSetType(Type type) => type.Name.Contains("Set`", StringComparison.Ordinal) || type.Name == "ConcurrentBag`1";

    public static JsonShape Of(JsonTypeInfo type)
    {
        var root = new JsonShape(string.Empty, type);
        root.Fill(type, new() { [type.Type] = root }, root, isStored: true);
        return root;
    }

    /// <summary>Takes the properties that are not active out of a value.</summary>
    /// <param name="value">Is changed.</param>
    /// <param name="isActive">Judges a path.</param>
    /// <param name="inactive">Gets the paths of those properties, and of the values that are not active.</param>
    /// <returns>False when a value is not active, which cannot be left out.</returns>
    public bool Prune(JsonNode? value, Func<string, bool> isActive, List<string> inactive)
    {
        if (CombinedIn(value, isActive).FirstOrDefault(path => !isActive(path)) is { } needed)
        {
            inactive.Insert(0, needed);
            return false;
        }

        JsonNode? tag = Discriminator is null ? value as JsonValue : (value as JsonObject)?[Discriminator];
        if (tag is not null && Variants.TryGetValue(tag.ToString(), out (string Path, JsonShape? Value) variant) && variant.Value != this)
        {
            if (!isActive(variant.Path))
            {
                inactive.Insert(0, variant.Path);
                return false;
            }

            return variant.Value?.Prune(value, isActive, inactive) ?? true;
        }

        if (Element is not null)
        {
            IEnumerable<JsonNode?> elements = value as JsonArray ?? (value as JsonObject)?.Select(static pair => pair.Value) ?? [];
            return elements.All(element => Element.Prune(element, isActive, inactive));
        }

        foreach ((string name, (string path, JsonShape? shape, _, _)) in value is JsonObject ? Properties : [])
        {
            if (!isActive(path) && value!.AsObject().Remove(name))
            {
                inactive.Add(path);
            }
            else if (shape?.Prune(value![name], isActive, inactive) == false)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The paths of the enum values that are a value's flags, or its keys.</summary>
    private IEnumerable<string> CombinedIn(JsonNode? value, Func<string, bool> isActive)
    {
        if (value is JsonValue flags && Info.Type.IsDefined(typeof(FlagsAttribute), inherit: false))
        {
            bool Has(string flag) => Int128.TryParse(flags.ToString(), CultureInfo.InvariantCulture, out Int128 bits)
                ? Int128.TryParse(flag, CultureInfo.InvariantCulture, out Int128 bit) && Int128.IsPow2(bit) && (bits & bit) != 0
                : flags.ToString().Split(", ").Contains(flag);
            return Variants.Where(variant => Has(variant.Key)).Select(static variant => variant.Value.Path);
        }

        // Members of earlier releases name no keys, so nothing is known of theirs.
        return value is JsonObject dictionary && _keys.Values.Any(isActive)
            ? dictionary.SelectMany(static pair => pair.Key.Split(", ")).Select(key => _keys.GetValueOrDefault(key)).OfType<string>()
            : [];
    }

    private static string NameOf(Type declared, JsonSerializerOptions options, int depth = 0)
    {
        Type type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type.IsEnum)
        {
            return "an enum";
        }

        if (depth < MaxDepth && options.TryGetTypeInfo(type, out JsonTypeInfo? info) && info.ElementType is { } element)
        {
            return $"{NameOf(element, options, depth + 1)}[{(info.KeyType is { } key ? NameOf(key, options) : string.Empty)}]";
        }

        return type.Namespace == "System" && !type.IsGenericType ? type.Name : "an object";
    }

    private void Fill(JsonTypeInfo info, Dictionary<Type, JsonShape> enclosing, JsonShape root, bool isStored)
    {
        root.Shapes.Add(this);
        foreach (JsonShape outer in enclosing.Values)
        {
            outer.HasKeys |= isStored && KeyedCollection.IsOne(info);
        }

        if (info.Type.IsEnum)
        {
            foreach (object number in Enum.GetValuesAsUnderlyingType(info.Type))
            {
                string json = JsonSerializer.SerializeToNode(Enum.ToObject(info.Type, number), info)!.ToString();
                Variants[json] = Part($"{Path}={json}", type: null, $"{Enum.ToObject(info.Type, number)}");
            }
        }

        if (info.KeyType is { IsEnum: true } keys && info.Options.TryGetTypeInfo(keys, out JsonTypeInfo? keyInfo))
        {
            foreach (object key in Enum.GetValuesAsUnderlyingType(keys).Cast<object>().Select(number => Enum.ToObject(keys, number)).Distinct())
            {
                // A key is written by its name, also where a value is written as a number.
                JsonNode json = JsonSerializer.SerializeToNode(key, keyInfo)!;
                string name = json.GetValueKind() == JsonValueKind.String ? json.ToString() : $"{key}";
                root.KeyPaths.Add(_keys[name] = _keys[info.Options.DictionaryKeyPolicy?.ConvertName(name) ?? name] = $"{Path}[{name}]");
            }
        }

        if (info.ElementType is { } element)
        {
            IsSet = IsSetType(info.Type);
            Element = Within($"{Path}[]", element, owner: null, isStored);
        }

        foreach (JsonPropertyInfo property in info.Kind == JsonTypeInfoKind.Object ? info.Properties.Where(static property => property.Get is not null) : [])
        {
            (string path, JsonShape? value) = Part(
                $"{Path}.{property.Name}", property.CustomConverter is null ? property.PropertyType : null, NameOf(property.PropertyType, info.Options), property);
            Properties[property.Name] = new Property(path, value, property, JsonLosses.IsCarried(property, info));
        }

        Discriminator = info.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        foreach (JsonDerivedType derived in info.PolymorphismOptions?.DerivedTypes ?? [])
        {
            Variants[$"{derived.TypeDiscriminator}"] = Part($"{Path}:{derived.TypeDiscriminator}", derived.DerivedType, "a derived type");
        }

        (string, JsonShape?) Part(string path, Type? type, string name, JsonPropertyInfo? owner = null)
        {
            bool isValueStored = isStored && (owner is null || JsonLosses.IsCarried(owner, info));
            root.Paths.Add(path);
            root.HasComputed |= !isValueStored;
            root.Types[path] = isValueStored ? name : Computed;
            return (path, type is null ? null : Within(path, type, owner, isValueStored));
        }

        JsonShape? Within(string path, Type declared, JsonPropertyInfo? owner, bool isValueStored)
        {
            Type type = Nullable.GetUnderlyingType(declared) ?? declared;
            if (!enclosing.TryGetValue(type, out JsonShape? shape) && enclosing.Count < MaxDepth && info.Options.TryGetTypeInfo(type, out JsonTypeInfo? inner))
            {
                enclosing[type] = shape = new JsonShape(path, inner) { Owner = owner };
                shape.Fill(inner, enclosing, root, isValueStored);
                enclosing.Remove(type);
            }

            return shape;
        }
    }
}
