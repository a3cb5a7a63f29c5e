using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Autopilot;

/// <summary>A machine's data directory: its member's files, autopilot's state, and the data that was put aside.</summary>
internal sealed class MachineDirectory : IAutopilotDirectory
{
    private AutopilotState? _saved;

    /// <summary>The log and the snapshots.</summary>
    public VirtualDisk Files { get; private set; } = new();

    /// <summary>Whose log <see cref="Files"/> holds; null without one.</summary>
    public LogIdentity? Identity { get; set; }

    /// <summary>The process finds only a part of its member's data.</summary>
    public bool LacksVolume { get; set; }

    public bool IsAskedToLeave { get; set; }

    public ulong Incarnation { get; set; }

    public List<(string Path, VirtualDisk Files, LogIdentity Identity)> Copies { get; private init; } = [];

    /// <summary>The member's, and those that were put aside.</summary>
    public IEnumerable<(VirtualDisk Files, LogIdentity Identity)> Logs =>
        Copies.Select(static copy => (copy.Files, copy.Identity)).Concat(Identity is { } own ? [(Files, own)] : []);

    /// <summary>The copies are never written, so both share them.</summary>
    public MachineDirectory Clone() => new() { _saved = _saved, Files = Files.Clone(), Identity = Identity, Incarnation = Incarnation, Copies = [.. Copies] };

    public AutopilotState? Load() => _saved;

    public void Save(AutopilotState state) => _saved = Files.IsFull ? throw new IOException("No space left on device") : state;

    public void PutAside(MemberId member)
    {
        if (Identity is { } identity)
        {
            Copies.Add((Enumerable.Range(1, Copies.Count + 1).Select(number => $"{member}-{number}").First(path => !Exists(path)), Files, identity));
        }

        Files = new VirtualDisk();
        Identity = null;
        LacksVolume = false;
    }

    public IReadOnlyList<DataCopy> ReadCopies() => Copies.ConvertAll(copy => new DataCopy(copy.Path, StoppedLog.Read(copy.Files), BlocksJoin: Files.IsFull));

    public bool Exists(DataCopy copy) => Exists(copy.Path);

    public void Delete(DataCopy copy) => Copies.RemoveAll(kept => kept.Path == copy.Path);

    private bool Exists(string path) => Copies.Exists(copy => copy.Path == path);
}
