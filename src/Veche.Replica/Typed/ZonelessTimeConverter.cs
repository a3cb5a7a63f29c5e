using System.Text.Json;
using System.Text.Json.Serialization;

namespace Veche.Replica;

#pragma warning disable RS0030 // It converts values, and reads no clock.

/// <summary>Writes a local time in a command without its offset. Each member would otherwise convert it to its own time zone.</summary>
internal sealed class ZonelessTimeConverter : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDateTime();

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(Zoneless(value));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        System.Text.Json.Serialization.Metadata.JsonMetadataServices.DateTimeConverter.WriteAsPropertyName(writer, Zoneless(value), options);

    private static DateTime Zoneless(DateTime value) => value.Kind == DateTimeKind.Local ? DateTime.SpecifyKind(value, DateTimeKind.Unspecified) : value;
}
