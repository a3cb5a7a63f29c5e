using Veche.Raft;
using Veche.Replica.Storage;
using Veche.Store.Directories;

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
        var data = DataFiles.OfServer(directory);
        try
        {
            return StoredIdentity.Read(data) is not { } stored ? null : new ClusterIdentity(
                stored.Cluster,
                stored.Self,
                [.. stored.Members.Select(static known =>
                    new ClusterIdentity.Founder(new MemberId(known.Id), known.Name, [.. known.PeerUrls.Select(Urls.Parse)], known.Witness))]);
        }
        catch (Exception exception) when (exception is UriFormatException or ArgumentNullException)
        {
            throw StoredIdentity.Damaged(data, exception);
        }
    }

    /// <summary>The file, which <see cref="Read"/> has accepted, is of a version that writes a <see cref="Start.TakeoverRecord"/>.</summary>
    public static bool RecordsTakeovers(string directory) => StoredIdentity.Read(DataFiles.OfServer(directory))!.RecordsTakeovers;

    public static void Write(string directory, ClusterIdentity identity) => ToStored(identity).Write(DataFiles.OfServer(directory));

    public static StoredIdentity ToStored(ClusterIdentity identity) => new(
        identity.ClusterId,
        identity.Self.Value,
        [.. identity.Members.Select(static one => new StoredIdentity.Known(one.Id.Value, one.Name, [.. one.PeerUrls.Select(Urls.Plain)], one.IsWitness))]);
}
