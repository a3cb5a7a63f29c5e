using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Log;
using Veche.Raft;
using Veche.Server.Start;
using Veche.Store;

namespace Veche.Server.Membership;

/// <summary>
/// Who a member is, beside its data. As in etcd, the flags about the first members count only once: a member that has data is who it was, wherever
/// it is reached now.
/// </summary>
internal static class MemberIdentityFile
{
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static ClusterIdentity? Read(string directory)
    {
        string path = DataDirectory.IdentityIn(directory);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            Content content = JsonSerializer.Deserialize(File.ReadAllText(path), MemberIdentityJson.Default.Content) ?? throw new JsonException("it is empty");
            return new ClusterIdentity(
                content.Cluster,
                new MemberId(content.Member),
                [.. content.Members.Select(static known =>
                    new ClusterIdentity.Founder(new MemberId(known.Id), known.Name, [.. known.PeerUrls.Select(Urls.Parse)], known.Witness))]);
        }
        catch (Exception exception) when (exception is JsonException or UriFormatException or ArgumentNullException)
        {
            throw new InvalidDataException($"{path} is damaged: {exception.Message} Restore the data directory from a backup, or remove the member and add it again with an empty directory.", exception);
        }
    }

    /// <summary>The file, which <see cref="Read"/> has accepted, is of a version that writes a <see cref="TakeoverRecord"/>.</summary>
    public static bool RecordsTakeovers(string directory) =>
        JsonSerializer.Deserialize(File.ReadAllText(DataDirectory.IdentityIn(directory)), MemberIdentityJson.Default.Content)!.RecordsTakeovers;

    public static void Write(string directory, ClusterIdentity identity)
    {
        PrivateDirectory.Create(directory);
        var content = new Content(
            identity.ClusterId,
            identity.Self.Value,
            [.. identity.Members.Select(static known => new Known(known.Id.Value, known.Name, [.. known.PeerUrls.Select(Urls.Plain)], known.IsWitness))],
            RecordsTakeovers: true);
        AtomicFile.Write(DataDirectory.IdentityIn(directory), JsonSerializer.SerializeToUtf8Bytes(content, MemberIdentityJson.Default.Content));
    }

    internal sealed record Content(ulong Cluster, ulong Member, IReadOnlyList<Known> Members, bool RecordsTakeovers = false);

    internal sealed record Known(ulong Id, string Name, IReadOnlyList<string> PeerUrls, bool Witness = false);
}

/// <summary>How the file is written; made when this is compiled, without reflection.</summary>
[JsonSerializable(typeof(MemberIdentityFile.Content))]
internal sealed partial class MemberIdentityJson : JsonSerializerContext;
