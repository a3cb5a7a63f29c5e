using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

#pragma warning disable RS0030 // It converts values, and reads no clock.

/// <summary>Keeps a local time out of a command, because each member would convert it to its own time zone.</summary>
/// <param name="local">The proposer's zone. Where that is UTC, as in most containers, a local time is written as UTC and loses nothing.</param>
internal sealed class CommandTimeConverter(TimeZoneInfo local) : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDateTime();

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(Checked(value));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        JsonMetadataServices.DateTimeConverter.WriteAsPropertyName(writer, Checked(value), options);

    private DateTime Checked(DateTime value) => value.Kind != DateTimeKind.Local ? value
        : local is { BaseUtcOffset.Ticks: 0, SupportsDaylightSavingTime: false } ? DateTime.SpecifyKind(value, DateTimeKind.Utc)
        : throw new NotSupportedException("Each member would read a local DateTime in its own time zone. Use UTC or a DateTimeOffset.");
}
