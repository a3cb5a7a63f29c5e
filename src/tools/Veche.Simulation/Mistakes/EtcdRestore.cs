using Veche.Replica.Storage;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Store.Directories;

namespace Veche.Simulation.Mistakes;

/// <summary>What <c>etcdutl snapshot restore</c> leaves in an empty directory. An identity stands for etcd's log.</summary>
internal sealed class EtcdRestore(ServerApplication server) : IEtcdData
{
    private const string Database = "db";

    public bool Exists => Data.Files.FileExists(Path.Combine(Data.MemberFolder, Database));

    public bool WasTakenOver => Data.Files.FileExists(Data.TakeoverRecord);

    private DataFiles Data => server.Host.Data;

    private VirtualDirectory Folder => server.Host.Disk.Files.At(Data.MemberFolder);

    private (byte[] Snapshot, StoredIdentity Identity) Content => ((byte[], StoredIdentity))Folder.ContentOf(Database).Attachment!;

    public void Run(byte[] snapshot, StoredIdentity identity)
    {
        Data.Files.CreateDirectory(Data.MemberFolder);
        OperatorNotes.Write(Folder, Database, (snapshot, identity));
    }

    public void PutAside()
    {
        // The simulator's database is not where a tool would look for it.
    }

    public void CheckBesideOwnData()
    {
        if (!WasTakenOver)
        {
            throw new ViolationException("a takeover leaves a member without its record", string.Join(' ', Data.Files.List(Data.Root)));
        }
    }

    public void TakeOver()
    {
        server.Host.Cluster.World.Count("takeovers");
        Data.TakeOver(unfinished => server.Fill(unfinished, Content.Snapshot, Content.Identity), () => Data.Files.Write(Data.TakeoverRecord, []));
    }

    /// <summary>A start must have taken it over, however often a crash has come in between. Then the operator removes it.</summary>
    public void JudgeAndRemove()
    {
        if (Exists)
        {
            ToolJudge.MakesMember("a takeover", server.Host, Content.Snapshot, Content.Identity);
            Folder.Delete(Database);
            Folder.SyncDirectory();
        }
    }
}
