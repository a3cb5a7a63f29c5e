using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Integrity;
using Veche.Replica.Start;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Members;
using Veche.Store;
using Veche.Store.Members;

namespace Veche.Simulation.Mistakes;

/// <summary>A server whose clients only add keys. So its keys say which history it has.</summary>
internal sealed class StoreMember(MistakesScenario world, MemberHost host) : ServerApplication(host)
{
    private const long SweepNs = 300_000_000;

    private ulong _hashOfKeys;
    private bool _isPublished;

    public HashSet<long> Keys { get; private set; } = [];

    public MemberRoster Roster { get; private set; } = null!;

    public Machine Machine => (Machine)Host.Supervisor!;

    public ServerTools Tools => new(world, this);

    public static ulong HashOf(HashSet<long> keys) => keys.Aggregate(0UL, static (hash, key) => hash ^ StateDigest.Mix((ulong)key));

    public static byte[] Put(long write) => new Command { Put = new PutRequest { Key = ByteString.CopyFrom(BitConverter.GetBytes(write)) } }.ToByteArray();

    public override MemberSettings Adjust(MemberSettings settings) => base.Adjust(settings) with
    {
        LogIsRead = world.Archives,
        FoundingWaitMs = 3 * settings.ElectionTimeoutMs,
        ForceNewClusterContext = MemberRoster.ForcedChange(Id, Machine.State.Members.Select(static one => one.Id)).ToByteArray(),
    };

    public override void Repair()
    {
        ToolJudge.Repairs(Host);
        base.Repair();
    }

    public override void Prepare(OpenedMember opened)
    {
        ToolJudge.Opens(Host, world.Generations.GetValueOrDefault(Host.ClusterId));
        Roster = new MemberRoster(Store);
        Roster.Recover(opened.Log, opened.Start);
        _isPublished = false;
        Installed();
    }

    public override void Started()
    {
        Host.After(SweepNs, Sweep);
        if (world.Archives)
        {
            new ClaimingArchiver(this, world.ArchiveOf(Host.ClusterId)).Begin();
        }
    }

    public override void Stepped(ReplicaInput input, ReplicaOutput output) => output.Writes.ForEach(Roster.Observe);

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        Store.Apply(batch);
        foreach (Committed entry in batch.Entries)
        {
            long write = entry.Kind == EntryKind.Command ? StoredWrites.In(entry.Data.Span) : 0;
            bool isRepeated = write != 0 && !Keys.Add(write);
            _hashOfKeys ^= write != 0 ? StateDigest.Mix((ulong)write) : 0;
            world.States.Add(_hashOfKeys);
            world.Judge.Applied(Host, entry, write, _hashOfKeys, isRepeated);
        }

        return true;
    }

    public override void Installed()
    {
        Keys = StoredWrites.In(Store.Engine);
        _hashOfKeys = HashOf(Keys);
        world.States.Add(_hashOfKeys);
    }

    private void Sweep()
    {
        Host.WriteCommitHint();
        if (Store.RemovedMembers.Contains(Id.Value) && Roster.IsRemoved(Id))
        {
            Machine.Expel(Expulsion.Removed);
        }
        else if (!_isPublished && !Core.Leader.IsNone && Store.Applied.Term == Core.Term)
        {
            Publish();
        }

        Host.After(SweepNs, Sweep);
    }

    private void Publish()
    {
        Incarnation own = Host.Opened.Incarnation;
        ulong known = Store.Members.FirstOrDefault(member => member.Id == Id.Value)?.Incarnation ?? 0;
        if (known == own.Value || (known != 0 && Core.Configuration.AllMembers.All(member => member == Id)))
        {
            own.Resume(known);
            _isPublished = true;
            return;
        }

        Host.Propose(new Command { Member = new MemberAttributes { Id = Id.Value, Incarnation = own.Value } }.ToByteArray(), result =>
        {
            if (result is StoreError refused)
            {
                Machine.Expel(refused == StoreErrors.MemberNotFound ? Expulsion.Removed : Expulsion.LostEntries);
            }
        });
    }
}
