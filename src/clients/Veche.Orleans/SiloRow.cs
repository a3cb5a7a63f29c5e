using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>A silo as it is stored. Its address is in the key, and when it was last alive in a key of its own, which is written often.</summary>
internal sealed record SiloRow(
    SiloStatus Status,
    string HostName,
    string SiloName,
    string? RoleName,
    int ProxyPort,
    int UpdateZone,
    int FaultZone,
    DateTime StartTime,
    DateTime IAmAliveTime,
    IReadOnlyList<SiloRow.Suspicion> Suspicions)
{
    /// <summary>Who took it for dead, and when.</summary>
    public sealed record Suspicion(string Silo, DateTime Time);

    public static Bytes Write(MembershipEntry entry) => JsonSerializer.SerializeToUtf8Bytes(
        new SiloRow(
            entry.Status,
            entry.HostName,
            entry.SiloName,
            entry.RoleName,
            entry.ProxyPort,
            entry.UpdateZone,
            entry.FaultZone,
            entry.StartTime,
            entry.IAmAliveTime,
            [.. (entry.SuspectTimes ?? []).Select(static suspect => new Suspicion(suspect.Item1.ToParsableString(), suspect.Item2))]),
        SiloRows.Default.SiloRow);

    public static MembershipEntry Read(string silo, Bytes stored, DateTime? alive)
    {
        SiloRow row = JsonSerializer.Deserialize(stored.Memory.Span, SiloRows.Default.SiloRow) ?? throw new JsonException($"The entry of silo {silo} is null.");
        return new MembershipEntry
        {
            SiloAddress = SiloAddress.FromParsableString(silo),
            Status = row.Status,
            HostName = row.HostName,
            SiloName = row.SiloName,
            RoleName = row.RoleName,
            ProxyPort = row.ProxyPort,
            UpdateZone = row.UpdateZone,
            FaultZone = row.FaultZone,
            StartTime = row.StartTime,
            IAmAliveTime = alive > row.IAmAliveTime ? alive.Value : row.IAmAliveTime,
            SuspectTimes = [.. row.Suspicions.Select(static suspicion => Tuple.Create(SiloAddress.FromParsableString(suspicion.Silo), suspicion.Time))],
        };
    }
}

/// <summary>Generated, so that nothing has to be looked up at run time.</summary>
[JsonSerializable(typeof(SiloRow))]
internal sealed partial class SiloRows : JsonSerializerContext;
