using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Simulation.Mistakes;

/// <summary>Runs the real restore, recovery and salvage on a machine's disk, and shows the judge what they make.</summary>
internal sealed class ServerTools(MistakesScenario world, StoreMember server)
{
    private const string Mounts = "mounts" + DataFiles.ScratchSuffix;

    private MemberHost Host => server.Host;

    private DataFiles Data => Host.Data;

    /// <summary>After a crash, the directory must admit another restore or hold the whole member.</summary>
    public void Restore(byte[] snapshot, StoredIdentity identity)
    {
        if (!Data.MayRestore)
        {
            world.Count("restores refused");
            return;
        }

        if (Host.Survives("restores", () => Data.Restore(unfinished => server.Fill(unfinished, snapshot, identity))))
        {
            Host.Disk.Crash(Host.Plan.Crash, Host.Random);
        }
        else if (Data.MayRestore)
        {
            OperatorNotes.ExpectRefusal(Host.Disk);
            return;
        }

        Data.FinishInterrupted();
        ToolJudge.MakesMember("a restore", Host, snapshot, identity);
    }

    /// <summary>Commits a new generation from this machine's data. False when that is not intact.</summary>
    public bool TryRecover(GenerationFiles files, Generations generations, List<Machine> heard)
    {
        try
        {
            using KeyValueStore store = new StoppedStore(server.Volume).OpenIntact(Data, string.Empty, Path.Combine(files.Scratch, "store"));
            ToolJudge.Keeps("a recovery", heard.SelectMany(static machine => StoredWrites.CommittedAt(machine.Host)), StoredWrites.In(store.Engine));
            ulong id = Host.Random.Next() | 1;
            var identity = new StoredIdentity(Host.Random.Next(), id, [new StoredIdentity.Known(id, string.Empty, [server.Machine.Address])]);
            var member = new DataFiles(Data.Files, Path.Combine(files.Scratch, "member"));
            member.Restore(unfinished => server.Fill(unfinished, ServerApplication.SnapshotOf(store), identity, generations.BumpFrom(store.CurrentRevision)));
            world.Generations[identity.Cluster] = generations.Wanted;
            files.Commit(member, generations.Wanted);
            world.Count("generations founded");
            return true;
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            world.Note(Host.Number, $"does not recover: {exception.Message}");
            files.DeleteScratch();
            return false;
        }
    }

    /// <summary>Salvages copies of these stopped machines' disks. Null when that leaves no snapshot.</summary>
    public byte[]? Salvage(List<Machine> machines)
    {
        List<VirtualDisk> disks = machines.ConvertAll(static machine => machine.Host.Disk.Clone());
        long[] given = [.. machines.SelectMany(static machine => StoredWrites.CommittedAt(machine.Host))];
        string[] mounts = [.. machines.Select(static machine => Path.Combine(Mounts, machine.Address))];
        foreach ((string mount, VirtualDisk disk) in mounts.Zip(disks))
        {
            Data.Files.CreateDirectory(mount);
            Host.Disk.Files.At(mount).AddCopyOf(disk);
        }

        string path = Path.Combine(Mounts, "salvaged");
        string[] In(string? name) => name is null ? [] : [.. mounts.Select(mount => Path.Combine(mount, name)).Where(Data.Files.DirectoryExists)];
        var salvage = new DirectorySalvage(server.Volume, "run") { Chosen = Host.Random.Chance(0.3) ? In(Data.Root).FirstOrDefault() : null };
        SalvageReport? report = null;
        try
        {
            Host.Survives("salvages", () => report = salvage.Run(In(Data.Root), In(Data.WalDirectory), path, static _ => { }));
        }
        catch (IOException exception)
        {
            world.Count("salvages refused");
            world.Note(Host.Number, $"does not salvage: {exception.Message}");
        }

        byte[]? snapshot = Data.Files.Read(path);
        HashSet<long> saved = snapshot is null ? [] : StoredWrites.InSnapshot(snapshot, checkHash: true);
        if (report is { Problems.Count: 0, Missing.Count: 0, MaybeStale.Count: 0 })
        {
            world.Count("salvages without a warning");
            ToolJudge.Keeps("a salvage", given, saved);
        }

        Host.Disk.Delete(Mounts);
        Host.Disk.SyncDirectory();
        return snapshot;
    }
}
