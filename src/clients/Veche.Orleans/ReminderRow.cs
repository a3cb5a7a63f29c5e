using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>A reminder as it is stored. Its etag is the revision at which it was written.</summary>
internal sealed record ReminderRow(string Grain, string Name, DateTime StartAt, TimeSpan Period)
{
    public static Bytes Write(ReminderEntry entry) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new ReminderRow(entry.GrainId.ToString(), entry.ReminderName, entry.StartAt, entry.Period), ReminderRows.Default.ReminderRow);

    public static ReminderEntry Read(Item stored)
    {
        ReminderRow row = JsonSerializer.Deserialize(stored.Value.Memory.Span, ReminderRows.Default.ReminderRow)
            ?? throw new JsonException($"The reminder {stored.Key} is null.");
        return new ReminderEntry
        {
            GrainId = GrainId.Parse(row.Grain),
            ReminderName = row.Name,
            StartAt = row.StartAt,
            Period = row.Period,
            ETag = Etag.Of(stored.ModRevision),
        };
    }
}

/// <summary>Generated, so that nothing has to be looked up at run time.</summary>
[JsonSerializable(typeof(ReminderRow))]
internal sealed partial class ReminderRows : JsonSerializerContext;
