using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Archive;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Standby;

namespace Veche.Simulation.Mistakes;

/// <summary>
/// A standby of one member that never fails. It follows an archive with the real driver and follower, and no operator touches it. So it must never lose a key,
/// nor hold keys of two histories.
/// </summary>
internal sealed class ArchiveStandby
{
    private const long PollNs = 500_000_000;

    private readonly MistakesScenario _world;
    private readonly RemoteCluster _source;
    private readonly KeyValueStore _store = KeyValueStore.Open(new StoreOptions());
    private readonly KeyValueStore _scratch = KeyValueStore.Open(new StoreOptions());
    private readonly ArchiveFollower _follower;
    private HashSet<long> _keys = [];

    public ArchiveStandby(MistakesScenario world, ulong clusterId, SharedArchive archive)
    {
        _world = world;
        _source = new RemoteCluster { Kind = RemoteCluster.Types.Kind.Archive, ClusterId = clusterId, Endpoints = { "archive" } };
        _follower = new ArchiveFollower(_scratch, after => archive.List(after?.ToString()), archive.Read);
    }

    public void Begin()
    {
        Apply(new StandbyCommand { Follow = new() { Source = _source, NeedsCopy = true, CheckedRevision = _store.CurrentRevision } });
        var options = new StandbyDriverOptions
        {
            Term = 1,
            Self = static () => new RemoteCluster { ClusterId = ulong.MaxValue },
            NowMs = () => _world.NowNs / 1_000_000,
            NewEpochId = _world.Random.Next,
        };
        Next(new StandbyDriver(_store, options).Run().GetEnumerator());
    }

    private void Next(IEnumerator<StandbyStep> steps)
    {
        steps.MoveNext();
        try
        {
            CarryOut(steps.Current);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException or StoreException)
        {
            steps.Current.Error = exception.Message;
        }

        _world.Later(steps.Current is StandbyStep.Propose ? 1_000_000 : PollNs, () => Next(steps));
    }

    private void CarryOut(StandbyStep step)
    {
        switch (step)
        {
            case StandbyStep.Propose propose:
                step.Error = Apply(propose.Command);
                Judge();
                break;
            case StandbyStep.Fetch fetch:
                fetch.Report = CatchUp(fetch.Request.After).Report(fetch.Request);
                fetch.Report.ClusterId = _source.ClusterId;
                break;
            case StandbyStep.Hash hash:
                _world.Count("archives hashed by a standby");
                hash.Result = (CatchUp(0).HashHistory(hash.Revision, out _, out long compacted), compacted);
                break;
            case StandbyStep.Download download:
                download.Snapshot = BackupFile.Open(new MemoryStream(ServerApplication.SnapshotOf(CatchUp(0))), checkHash: false);
                break;
        }
    }

    private KeyValueStore CatchUp(long revision)
    {
        while (_follower.Advance(revision))
        {
            _world.Count("steps of a standby through an archive");
        }

        return _scratch;
    }

    /// <returns>Why it was refused; null when it was not.</returns>
    private string? Apply(StandbyCommand command)
    {
        var batch = new ApplyBatch();
        byte[] data = new Command { Standby = command, Caller = new Caller { IsMember = true } }.ToByteArray();
        batch.Add(new Committed(new LogPosition(_store.AppliedIndex + 1, 1), EntryKind.Command, data, WantsResult: true));
        _store.Apply(batch);
        return (batch.ResultOf(0) as StoreError)?.Message;
    }

    private void Judge()
    {
        if (_store.Standby.Role == ClusterRole.Copying)
        {
            return;
        }

        HashSet<long> keys = StoredWrites.In(_store.Engine);
        if (!keys.IsSupersetOf(_keys) || !_world.States.Contains(StoreMember.HashOf(keys)))
        {
            throw new ViolationException("a standby goes over to another history by itself", $"it has {keys.Count} keys, and lost {_keys.Except(keys).Count()}");
        }

        _world.Count("writes that a standby took from an archive", keys.Count - _keys.Count);
        _keys = keys;
    }
}
