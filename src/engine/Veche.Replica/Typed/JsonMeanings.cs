using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>One fact about how code reads JSON. Subject and value are a stored format, and a part of a message.</summary>
/// <param name="Subject">Finds the same fact in another build.</param>
/// <param name="Path">Of the JSON that it is about.</param>
/// <param name="Value">Differs in a build that reads the JSON differently.</param>
internal sealed record JsonMeaning(string Subject, string Path, string Value);

/// <summary>
/// Describes what the code makes of a type's JSON. Two swapped names, or a converter with another unit, read a value wrongly and write it back as it was. No
/// comparison of JSON shows that.
/// </summary>
internal static class JsonMeanings
{
    private const string Sample = "12";

    public static JsonMeaning[] Of(JsonShape root) => [.. root.Shapes
        .Where(shape => root.Types.GetValueOrDefault(shape.Path.TrimEnd('[', ']')) != JsonShape.Computed)
        .SelectMany(Within)
        .Prepend(OfValue(root.Path, root.Info.Type, ofProperty: null, root.Info.Options))
        .GroupBy(static meaning => meaning.Subject)
        .Where(static named => named.Count() == 1)
        .Select(static named => named.Single())];

    private static IEnumerable<JsonMeaning> Within(JsonShape shape)
    {
        if (shape.Info.ElementType is { } element)
        {
            yield return OfValue($"{shape.Path}[]", element, ofProperty: null, shape.Info.Options);
        }

        foreach ((string path, _, JsonPropertyInfo property, _) in shape.Properties.Values.Where(static property => property.IsStored))
        {
            yield return OfValue(path, property.PropertyType, property.CustomConverter, shape.Info.Options);
            if (property.AttributeProvider is not MemberInfo member)
            {
                continue;
            }

            yield return new($"{shape.Path}'s member {member.Name}", path, $"stored as {property.Name}");
            if (MayBeLeftOut(property, member) && property.AssociatedParameter is { DefaultValue: var missing })
            {
                string text = missing is null or false or 0 or 0L or 0d or 0m ? "empty" : Convert.ToString(missing, CultureInfo.InvariantCulture)!;
                yield return new($"{path}'s default", path, text);
            }

            foreach ((int index, string? name) in (member.GetCustomAttribute<TupleElementNamesAttribute>()?.TransformNames ?? []).Index())
            {
                if (name is not null)
                {
                    yield return new($"{path}'s element {name}", path, $"in place {index + 1}");
                }
            }
        }

        foreach (JsonDerivedType derived in shape.Info.PolymorphismOptions?.DerivedTypes ?? [])
        {
            object? name = derived.TypeDiscriminator;
            yield return new($"{shape.Path}'s type {derived.DerivedType.Name}", $"{shape.Path}:{name}", $"stored as {name}");
        }
    }

    private static bool MayBeLeftOut(JsonPropertyInfo property, MemberInfo member) =>
        (member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition ?? property.Options.DefaultIgnoreCondition) switch
        {
            JsonIgnoreCondition.WhenWritingDefault => true,
            JsonIgnoreCondition.WhenWritingNull => property.IsGetNullable,
            _ => false,
        };

    private static JsonMeaning OfValue(string path, Type declared, JsonConverter? ofProperty, JsonSerializerOptions options)
    {
        Type type = Nullable.GetUnderlyingType(declared) ?? declared;
        options.TryGetTypeInfo(type, out JsonTypeInfo? info);
        string form = info?.Kind switch
        {
            JsonTypeInfoKind.Enumerable => JsonShape.IsSetType(type) ? "set" : "list",
            JsonTypeInfoKind.Dictionary => "dictionary",
            _ => "value",
        };

        JsonConverter? ofType = info?.Converter.GetType().Assembly == typeof(JsonConverter).Assembly ? null : info?.Converter;

        // The values of an enum have paths of their own.
        JsonConverter? converter = type.IsEnum ? null : ofProperty ?? ofType;
        string reading = (converter is null ? Sample : ReadSample(declared, type, converter, options)) switch
        {
            Sample => string.Empty,
            null => " with a converter",
            var read => $" whose converter reads {Sample} as {read}",
        };
        return new(path, path, $"a {(type == declared ? string.Empty : "nullable ")}{form}{reading}");
    }

    /// <summary>Shows the unit of a number or a time. Null for other types, whose text may change with their code.</summary>
    private static string? ReadSample(Type declared, Type type, JsonConverter converter, JsonSerializerOptions options)
    {
        if (type.Namespace != "System" || !type.IsAssignableTo(typeof(IFormattable)))
        {
            return null;
        }

        var converting = new JsonSerializerOptions(options);
        converting.Converters.Insert(0, converter);
        return Read(Sample) ?? (type.IsPrimitive || type == typeof(decimal) ? Read($"\"{Sample}\"") : null);

        string? Read(string json)
        {
            try
            {
                return (JsonSerializer.Deserialize(json, converting.GetTypeInfo(declared)) as IFormattable)?.ToString(null, CultureInfo.InvariantCulture);
            }
#pragma warning disable CA1031 // A converter may refuse the sample with any exception.
            catch (Exception)
#pragma warning restore CA1031
            {
                return null;
            }
        }
    }
}
