using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>A server's <c>identity.json</c>: who the member is, and the members that it first knew.</summary>
internal sealed record StoredIdentity(ulong Cluster, ulong Member, IReadOnlyList<StoredIdentity.Known> Members, bool RecordsTakeovers = false)
{
    internal MemberId Self => new(Member);

    internal LogIdentity OfLog => new(Cluster, Self);

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static StoredIdentity? Read(DataFiles data)
    {
        if (data.Files.ReadText(data.Identity) is not { } text)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize(text, IdentityJson.Default.StoredIdentity) is { Members: not null } read ? read : throw new JsonException("it is empty");
        }
        catch (JsonException exception)
        {
            throw Damaged(data, exception);
        }
    }

    public static InvalidDataException Damaged(DataFiles data, Exception cause) => new(
        $"{data.Identity} is damaged: {cause.Message} Restore the data directory from a backup, or remove the member and add it again with an empty directory.",
        cause);

    /// <summary>Whose data a directory holds, given what autopilot last knew; null without data.</summary>
    /// <exception cref="IOException">It holds a log that is not autopilot's to touch.</exception>
    public static StoredMember? Find(DataFiles data, AutopilotState known, bool isForced)
    {
        if (!isForced && FindIncomplete(data, known) is { } incomplete)
        {
            return incomplete;
        }

        if (Read(data) is { } identity)
        {
            return new StoredMember(identity.Self, identity.Cluster);
        }

        // The log goes aside with the id if autopilot made both.
        return data.HasLog && known.Phase != AutopilotPhase.Member
            ? throw new IOException($"{data.Root} has a log and no identity.json. Start it without autopilot, or move it away")
            : null;
    }

    public void Write(DataFiles data)
    {
        data.Files.CreateDirectory(data.Home);
        data.Files.Write(data.Identity, JsonSerializer.SerializeToUtf8Bytes(this with { RecordsTakeovers = true }, IdentityJson.Default.StoredIdentity));
    }

    /// <summary>With <c>--wal-dir</c>, either volume may be lost alone.</summary>
    private static StoredMember? FindIncomplete(DataFiles data, AutopilotState known)
    {
        if (Read(data) is { } identity)
        {
            bool hasRun = known.Id == identity.Self && known.KnowsCluster;
            return hasRun && !data.HasLog ? new StoredMember(identity.Self, identity.Cluster, $"the log is missing from {data.Log}") : null;
        }

        if (data.Log != data.WalDirectory || !data.HasLog || data.Files.DirectoryExists(data.Store))
        {
            return null;
        }

        return data.Files.UseDisk(data.Log, StoppedLog.Read)?.Identity is { } owner
            ? new StoredMember(owner.MemberId, owner.ClusterId, $"{data.Log} has a log, and its store is missing from {data.Root}")
            : null;
    }

    internal sealed record Known(ulong Id, string Name, IReadOnlyList<string> PeerUrls, bool Witness = false);
}

[JsonSerializable(typeof(StoredIdentity))]
internal sealed partial class IdentityJson : JsonSerializerContext;
