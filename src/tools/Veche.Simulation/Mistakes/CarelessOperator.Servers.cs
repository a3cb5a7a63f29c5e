using System.Buffers.Binary;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Disks;
using Veche.Store.Directories;

namespace Veche.Simulation.Mistakes;

/// <summary>What an operator can do only to servers.</summary>
internal sealed partial class CarelessOperator
{
    private const string Unmounted = "unmounted";

    private readonly List<byte[]> _snapshots = [];

    private bool HasServers => Machines[0].Server is not null;

    /// <summary>As with etcd's flags and one token, the ids follow from the first members.</summary>
    private static AutopilotState FlagsOf(Machine machine, List<Machine> founders) => new(SimulatedCluster.IdOf(machine.Host.Number))
    {
        Phase = AutopilotPhase.Member,
        ClusterId = (ulong)founders.Sum(static one => 1 << one.Host.Number),
        Members = [.. founders.Select(static one => new MemberAddress(SimulatedCluster.IdOf(one.Host.Number), one.Address))],
    };

    private IEnumerable<(string, Action<Machine>)> MistakesOnServers()
    {
        yield return ("logs damaged", Damage);
        if (_fleet.HasAutopilot)
        {
            yield return ("volumes not mounted", machine => WithSome(machine, 0.3).ForEach(Unmount));
        }
    }

    /// <summary>An operator who has broken the cluster often tries one of these, whatever the seed has drawn.</summary>
    private IEnumerable<(string, Action<Machine>)> Remedies()
    {
        yield return ("salvages", Salvage);
        if (_fleet.HasAutopilot)
        {
            yield return ("generations raised", _ => Recover());
        }
    }

    private void SetFlags(List<Machine> founders) => Machines.ForEach(one => one.Flags = founders.Contains(one) ? FlagsOf(one, founders) : null);

    /// <summary>Adds a learner on a machine that is not in use, or promotes or removes one.</summary>
    private void ChangeMembers()
    {
        if (_fleet.Cluster.Leader is not { Supervisor: Machine leader, Core.Configuration: var members })
        {
            return;
        }

        if (members.Learners is [var learner, ..])
        {
            leader.Change(new ConfigurationChange([(_random.Pick([ConfigurationOperation.Promote, ConfigurationOperation.Remove]), learner)], default));
        }
        else if (Machines.Find(static one => one.Flags is null && !HasLog(one)) is { } spare)
        {
            MemberId id = _fleet.NewId(spare);
            spare.Flags = leader.State with { Id = id, Joins = true };
            var addresses = new Dictionary<MemberId, string> { [id] = spare.Address };
            leader.Change(new ConfigurationChange([(ConfigurationOperation.AddLearner, id)], default) { Addresses = addresses });
            Restart(spare, Second);
        }
    }

    /// <summary>Some of the first members may be forgotten, or get another snapshot.</summary>
    private void RestoreServers(Machine first)
    {
        List<Machine> founders = _random.Chance(0.6) ? Machines[..Size] : WithSome(first, 0.3);
        bool usesEtcd = _random.Chance(0.3);
        foreach (Machine machine in _snapshots.Count > 0 ? founders : [])
        {
            NeedsRunbook = true;
            if (_random.Chance(0.25))
            {
                Restart(machine, 6 * Second);
                continue;
            }

            Replace(machine, usesEtcd || _random.Chance(0.9) ? new VirtualDisk() : machine.Host.Disk);
            if (_random.Chance(0.5))
            {
                machine.Host.Disk.Files.CreateDirectory(Path.Combine(machine.Host.Data.Root, "lost+found"));
            }

            byte[] snapshot = _random.Chance(0.8) ? _snapshots[^1] : _snapshots[0];
            Action<byte[], StoredIdentity> restore = usesEtcd ? new EtcdRestore(machine.Server!).Run : machine.Server!.Tools.Restore;
            RunTool(machine, () => restore(snapshot, Machine.IdentityOf(FlagsOf(machine, founders))));
        }
    }

    /// <summary>Changes a byte of the first record, unless that has a configuration, or nothing proves that it was durable.</summary>
    private void Damage(Machine machine)
    {
        NeedsRunbook = true;
        machine.Host.Kill();
        Replace(machine, machine.Host.Disk.Clone());
        if (StoredWrites.OpenLog(machine.Host.LogDisk) is not ({ Start: { Entries.Count: > 0 } log }, _))
        {
            return;
        }

        FileContent segment = StoredWrites.FirstSegmentOf(machine.Host.LogDisk)!;
        byte[] bytes = segment.ToArray();
        int first = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(12));
        if (segment.ProvenLength > first + FileContent.SectorBytes && bytes.AsSpan(first + 8) is [1 or 2, not (byte)EntryKind.Configuration, ..])
        {
            segment.Damage(first + 16, [(byte)~bytes[first + 16]]);
            OperatorNotes.Damaged(machine.Host.Disk, log.Entries.LastOrDefault(static one => one.Configuration is not null).Configuration ?? log.Base.Configuration);
        }
    }

    private void Salvage(Machine first) => RunTool(first, () =>
    {
        List<Machine> stopped = WithSome(first, 0.9).FindAll(HasLog);
        stopped.ForEach(machine => Restart(machine, Second));
        if (first.Server!.Tools.Salvage(stopped) is { } snapshot)
        {
            _snapshots.Add(snapshot);
        }
    });

    /// <summary>Raises the generation, and tries the command at one machine after another.</summary>
    private void Recover()
    {
        NeedsRunbook = true;
        string[] without = [.. Machines.Where(_ => _random.Chance(0.1)).Select(static one => one.Address)];
        foreach (Machine machine in Machines)
        {
            machine.Generation = (machine.Generation ?? 0) + 1;
            machine.RecoversWithout = null;
            Restart(machine, Second);
            World.Later(_random.Between(Second, 4 * Second), () => machine.RecoversWithout = without);
        }
    }

    private void Unmount(Machine machine)
    {
        VirtualDisk disk = machine.Host.Disk;
        if (machine.Host.WalDirectory is not { } wal || disk.Child(wal) is null || disk.Child(Unmounted) is not null)
        {
            return;
        }

        // A founder that has seen no entry yet gives up its id when most of the others seem to have lost theirs.
        NeedsRunbook |= Machines.Exists(static one => one.State is { Phase: not AutopilotPhase.Spare, KnowsCluster: false });
        Restart(machine, Second);
        OperatorNotes.ExpectRefusal(disk);
        disk.Rename(wal, Unmounted);
        disk.SyncDirectory();
        World.Later(_random.Below(6 * Second), () => MountAll(wal));
    }

    /// <summary>Also on clones. A process that has joined anew keeps the empty volume that it has found.</summary>
    private void MountAll(string wal)
    {
        bool Waits(Machine one) => one.Host.Disk.Child(Unmounted) is { } volume && one.Host.Disk.Child(wal) is null
            && StoredWrites.OwnerOf(volume) == StoredIdentity.Read(one.Host.Data)?.OfLog;
        foreach (Machine machine in Machines.Where(Waits))
        {
            Restart(machine, Second);
            machine.Host.Disk.Rename(Unmounted, wal);
            machine.Host.Disk.SyncDirectory();
        }
    }
}
