using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>JSON by generated code, so that it works in trimmed and native AOT applications. It carries public fields, tuples, NaN and the infinities.</summary>
internal sealed class JsonCommandSerializer : ICommandSerializer
{
    private static readonly ConditionalWeakTable<JsonSerializerContext, JsonCommandSerializer> OfContext = [];

    private readonly ConditionalWeakTable<Type, JsonTypeInfo> _required = [];
    private readonly ConditionalWeakTable<Type, JsonShape> _shapes = [];
    private readonly string _context;
    private readonly JsonSerializerOptions _options;
    private readonly JsonSerializerOptions _strict;
    private readonly JsonSerializerOptions _proposed;

    private JsonCommandSerializer(JsonSerializerContext context)
    {
        _context = context.GetType().Name;
        _options = new JsonSerializerOptions(context.Options)
        {
            TypeInfoResolver = context,
            IncludeFields = true,
            NumberHandling = context.Options.NumberHandling | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        };
        _options.MakeReadOnly();
        _strict = new JsonSerializerOptions(_options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };
        _strict.MakeReadOnly();
        _proposed = new JsonSerializerOptions(_options) { Converters = { new CommandTimeConverter(TimeZoneInfo.Local) } };
        _proposed.MakeReadOnly();
    }

    /// <summary>One for each context, because a simulation creates thousands of state machines.</summary>
    public static JsonCommandSerializer For(JsonSerializerContext formats) =>
        OfContext.GetValue(formats ?? throw new ArgumentNullException(nameof(formats)), static context => new JsonCommandSerializer(context));

    public void Require<T>() => _required.GetValue(typeof(T), _ => JsonLosses.Find(InfoOf<T>()) is { } loss
        ? throw new InvalidOperationException($"{typeof(T).Name} cannot be replicated as JSON: {loss}.")
        : InfoOf<T>());

    public byte[] SerializeCommand<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, (JsonTypeInfo<T>)_proposed.GetTypeInfo(typeof(T)));

    public byte[] Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, InfoOf<T>());

    public T Deserialize<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, InfoOf<T>())!;

    /// <summary>A property that the type lacks is an error: other members may act on it.</summary>
    public T DeserializeCommand<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, (JsonTypeInfo<T>)_strict.GetTypeInfo(typeof(T)))!;

    public JsonShape ShapeOf<T>() => _shapes.GetValue(typeof(T), _ => JsonShape.Of(InfoOf<T>()));

    /// <summary>A command without the properties that are not active. They must have the values that they get when they are missing.</summary>
    /// <exception cref="NotActiveException">The command needs one of them, or a value that is not active.</exception>
    public byte[] Restrict<T>(byte[] command, string name, Capabilities active)
    {
        JsonNode? whole = JsonNode.Parse(command);
        JsonNode? pruned = whole?.DeepClone();
        List<string> inactive = [];
        bool hasActiveValues = ShapeOf<T>().Prune(pruned, path => active.Names.Contains(name + path), inactive);
        return inactive.Count == 0 ? command
            : hasActiveValues && ReadsBackAs<T>(pruned, whole) ? Encoding.UTF8.GetBytes(pruned!.ToJsonString())
            : throw new NotActiveException(string.Join("' or '", inactive.Distinct().Take(hasActiveValues ? inactive.Count : 1).Select(path => name + path)));
    }

    public JsonTypeInfo<T> InfoOf<T>() => _options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? info)
        ? (JsonTypeInfo<T>)info
        : throw new InvalidOperationException($"{_context} cannot serialize {typeof(T)}. Add a [JsonSerializable] attribute for that type to {_context}.");

    private bool ReadsBackAs<T>(JsonNode? pruned, JsonNode? whole)
    {
        try
        {
            return JsonNode.DeepEquals(JsonNode.Parse(Serialize(pruned.Deserialize(InfoOf<T>())!)), whole);
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException)
        {
            // The property is required.
            return false;
        }
    }
}
