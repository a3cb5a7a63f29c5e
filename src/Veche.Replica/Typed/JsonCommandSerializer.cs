using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>JSON by generated code, so that it works in trimmed and native AOT applications. It carries public fields, tuples, NaN and the infinities.</summary>
internal sealed class JsonCommandSerializer : ICommandSerializer
{
    private static readonly ConditionalWeakTable<JsonSerializerContext, JsonCommandSerializer> OfContext = [];

    private readonly ConditionalWeakTable<Type, JsonTypeInfo> _required = [];
    private readonly string _context;
    private readonly JsonSerializerOptions _options;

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
    }

    /// <summary>One for each context, because a simulation creates thousands of state machines.</summary>
    public static JsonCommandSerializer For(JsonSerializerContext formats) =>
        OfContext.GetValue(formats ?? throw new ArgumentNullException(nameof(formats)), static context => new JsonCommandSerializer(context));

    public void Require<T>() => _required.GetValue(typeof(T), _ => JsonLosses.Find(InfoOf<T>()) is { } loss
        ? throw new InvalidOperationException($"{typeof(T).Name} cannot be replicated as JSON: {loss}.")
        : InfoOf<T>());

    public byte[] Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, InfoOf<T>());

    public T Deserialize<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, InfoOf<T>())!;

    public JsonTypeInfo<T> InfoOf<T>() => _options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? info)
        ? (JsonTypeInfo<T>)info
        : throw new InvalidOperationException($"{_context} cannot serialize {typeof(T)}. Add a [JsonSerializable] attribute for that type to {_context}.");
}
