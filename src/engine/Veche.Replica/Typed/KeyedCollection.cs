using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>Reads a set or a dictionary of the framework with a comparer, where the serializer would use the default one.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Kept)]
internal sealed class KeyedCollection(JsonTypeInfo info, object? comparer) : JsonConverter<object>
{
    private const string Kept = "ComparerOf has the members of these collections kept.";
    private const DynamicallyAccessedMemberTypes Public =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.PublicProperties;

    public bool IsDefault => comparer is null;

    public static bool IsOne(JsonTypeInfo info) => info is { ElementType: not null, Type.Namespace: "System.Collections.Generic" or "System.Collections.Immutable" }
        && (info.Type.Name.EndsWith("Dictionary`2", StringComparison.Ordinal) || info.Type.Name.EndsWith("Set`1", StringComparison.Ordinal));

    /// <summary>Null for the default, and for one that acts like it.</summary>
    [DynamicDependency(Public, typeof(ImmutableSortedDictionary<,>)), DynamicDependency(Public, typeof(ImmutableSortedDictionary<,>.Builder))]
    [DynamicDependency(Public, typeof(ImmutableDictionary<,>)), DynamicDependency(Public, typeof(ImmutableDictionary<,>.Builder))]
    [DynamicDependency(Public, typeof(ImmutableSortedSet<>)), DynamicDependency(Public, typeof(ImmutableSortedSet<>.Builder))]
    [DynamicDependency(Public, typeof(ImmutableHashSet<>)), DynamicDependency(Public, typeof(ImmutableHashSet<>.Builder))]
    [DynamicDependency(Public, typeof(SortedDictionary<,>)), DynamicDependency(Public, typeof(Dictionary<,>))]
    [DynamicDependency(Public, typeof(SortedSet<>)), DynamicDependency(Public, typeof(HashSet<>))]
    public static object? ComparerOf(object collection)
    {
        object? comparer = PropertyOf(collection)?.GetValue(collection);
        bool isDefault = comparer?.GetType() is { Namespace: "System.Collections.Generic", Name: not ("ComparisonComparer`1" or "DelegateEqualityComparer`1") };
        return isDefault || (ReferenceEquals(comparer, StringComparer.Ordinal) && !collection.GetType().Name.Contains("Sorted", StringComparison.Ordinal))
            ? null
            : comparer;
    }

    public override bool CanConvert(Type typeToConvert) => typeToConvert == info.Type;

    public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != (info.KeyType is null ? JsonTokenType.StartArray : JsonTokenType.StartObject))
        {
            throw new JsonException();
        }

        object builder = NewBuilder();
        JsonTypeInfo element = options.GetTypeInfo(info.ElementType!);
        MethodInfo? add = builder is IDictionary ? null : builder.GetType().GetMethod("Add");
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (builder is IDictionary dictionary)
            {
                dictionary.Add(KeyOf(reader), JsonSerializer.Deserialize(ref reader, element));
            }
            else
            {
                add!.Invoke(builder, [JsonSerializer.Deserialize(ref reader, element)]);
            }
        }

        return builder.GetType().GetMethod("ToImmutable")?.Invoke(builder, null) ?? builder;
    }

    public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value, info);

    private static PropertyInfo? PropertyOf(object collection) => collection.GetType().GetProperty("KeyComparer") ?? collection.GetType().GetProperty("Comparer");

    private object NewBuilder()
    {
        object empty = JsonSerializer.Deserialize(info.KeyType is null ? "[]" : "{}", info)!;
        object builder = empty.GetType().GetMethod("ToBuilder")?.Invoke(empty, null) ?? empty;

        // An interface is read as a hashed collection, which has no use for the comparer of a sorted one.
        if (PropertyOf(builder) is not { } property || !property.PropertyType.IsInstanceOfType(comparer))
        {
            return builder;
        }

        if (!property.CanWrite)
        {
            return Activator.CreateInstance(empty.GetType(), comparer)!;
        }

        property.SetValue(builder, comparer);
        return builder;
    }

    /// <summary>The serializer parses other keys than strings only as part of a dictionary.</summary>
    private object KeyOf(Utf8JsonReader reader)
    {
        string name = reader.GetString()!;
        return info.KeyType == typeof(string)
            ? name
            : ((IDictionary)new JsonObject { [name] = JsonNode.Parse(ref reader) }.Deserialize(info)!).Keys.Cast<object>().Single();
    }
}
