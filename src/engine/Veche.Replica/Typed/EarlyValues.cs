using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>
/// Finds a new property of the state that is filled before it is active. Members load it as missing from snapshots of different entries, so each would
/// count from another command on.
/// </summary>
internal static class EarlyValues
{
    /// <summary>Its path, as messages name it; null when every new property is as a snapshot of the previous build would leave it.</summary>
    public static string? Find(object? state, JsonShape root, Capabilities active)
    {
        bool IsActive(string path) => path.TrimEnd('[', ']') is var named && (named.Length == 0 || active.Names.Contains(Capabilities.State + named));
        HashSet<(Type, string)> PropertiesThat(bool areActive) =>
        [
            .. from shape in root.Shapes
               where IsActive(shape.Path)
               from property in shape.Properties
               where property.Value.IsStored && IsActive(property.Value.Path) == areActive
               select (shape.Info.Type, property.Key),
        ];

        HashSet<(Type, string)> added = [.. PropertiesThat(areActive: false).Except(PropertiesThat(areActive: true))];
        if (added.Count == 0)
        {
            return null;
        }

        Dictionary<string, ulong> filled = PartsOf(state, root).Where(part => part.Value != 0 && !IsActive(part.Key)).ToDictionary();
        return filled.Count > 0 && Without(added, state, root.Info) is { } loaded ? StateDigest.FirstDifference(filled, PartsOf(loaded, root)) : null;
    }

    private static Dictionary<string, ulong> PartsOf(object? state, JsonShape root)
    {
        using var digest = new StateDigest(isExact: false, root, CancellationToken.None);
        JsonSerializer.Serialize(digest, state, root.Info);
        digest.Complete();
        return digest.Parts;
    }

    private static object? Without(HashSet<(Type, string)> properties, object? state, JsonTypeInfo format)
    {
        var options = new JsonSerializerOptions(format.Options)
        {
            TypeInfoResolver = format.Options.TypeInfoResolver!.WithAddedModifier(type =>
            {
                foreach (JsonPropertyInfo property in type.Properties.Where(property => properties.Contains((type.Type, property.Name))))
                {
                    property.ShouldSerialize = static (_, _) => false;
                }
            }),
        };
        try
        {
            return JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(state, options.GetTypeInfo(format.Type)), format);
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException)
        {
            // The property is required, which loading a snapshot reports.
            return null;
        }
    }
}
