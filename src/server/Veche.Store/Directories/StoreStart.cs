using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>
/// Opens a server's store. When its log then turns out to be damaged, the member puts both aside and takes them anew from the others, if they can elect a leader.
/// </summary>
/// <param name="volume">Where the directory is.</param>
/// <param name="data">The member's directory.</param>
/// <param name="log">As the member opens its log.</param>
/// <param name="isForced">The member is to become the only one, so no other has its data.</param>
internal sealed class StoreStart(StoreVolume volume, DataFiles data, LogOptions log, bool isForced)
{
    /// <param name="options">Without a directory the state is in memory, and comes from the log's snapshots.</param>
    /// <param name="putAside">Told why a store was damaged, and where it is now.</param>
    public KeyValueStore Open(StoreOptions options, Action<string, string> putAside)
    {
        data.WriteGuards();
        data.RecordLogLocation();
        ResumeRepair();
        var home = new StoreHome(options.DataDirectory, volume);
        try
        {
            return KeyValueStore.Open(home, options);
        }
        catch (StateDamagedException exception) when (!isForced)
        {
            // Whether there is a member to take another state from is known once the log is open.
            putAside(exception.Message, home.PutAside());
            return KeyValueStore.Open(home, options);
        }
    }

    /// <summary>A member under repair does not vote, and only a leader can fill its log. The store cannot answer this: it does not know which members vote.</summary>
    public bool MayRepair()
    {
        Configuration members = DamagedLog.LastConfiguration(data.Files.ReadDisk(data.Log), log);
        return !isForced && members.Voters.Count > 0 && members.HasElectionQuorum(member => member != log.Identity.MemberId);
    }

    /// <summary>Puts the log and the closed store aside.</summary>
    /// <returns>The last term in which the member may have promised what it has lost.</returns>
    public long Repair() => data.Files.UseDisk(data.Log, disk =>
    {
        long term = LogRepair.Begin(disk, log);

        // The log, perhaps on another volume, must not say "empty" before that is durable.
        data.PutStoreAside();
        LogRepair.StateIsEmpty(disk);
        return term;
    });

    /// <summary>Goes on with a repair that a crash has interrupted.</summary>
    public void ResumeRepair()
    {
        if (data.Files.DirectoryExists(data.Log) && data.Files.UseDisk(data.Log, LogRepair.Read).Phase == RepairPhase.Begun)
        {
            Repair();
        }
    }
}
