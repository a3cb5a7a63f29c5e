using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;

namespace Veche.Simulation.Members;

/// <summary>The thread of the state machine: applies, saves, captures and restores.</summary>
internal sealed partial class MemberHost
{
    private readonly ApplyBatch _batch = new();
    private readonly List<long> _batchSequences = [];
    private readonly Func<long, bool> _isAwaited;
    private bool _savePending;
    private IStateImage? _pinned;
    private SnapshotPoint? _pinnedPoint;

    /// <summary>The snapshot that is to be installed next.</summary>
    private SnapshotPoint? _installing;

    /// <summary>Up to here the state survives without the log.</summary>
    private long _savedThrough;

    public Configuration AppliedConfiguration { get; private set; } = Configuration.Empty;

    /// <summary>A snapshot has arrived. False when the disk does not take it.</summary>
    public bool TryReceive(ReplicaInput.SnapshotReceived received, byte[] content)
    {
        try
        {
            ReceivedSnapshots.Keep(_state!, _snapshots!, received.Point, new MemoryStream(content));
        }
        catch (IOException exception)
        {
            _world.Note(Number, $"cannot store a snapshot: {exception.Message}");
            return false;
        }

        Step(received);
        return true;
    }

    /// <summary>An application calls it only for entries that it has put off.</summary>
    public void Apply(List<Entry> entries)
    {
        _batch.Clear();
        _batchSequences.Clear();
        foreach (Entry entry in entries)
        {
            _batchSequences.Add(ApplyBatches.Add(_batch, entry, Id, _isAwaited));
            if (entry.Kind == EntryKind.Configuration && ConfigurationEntry.TryDecode(entry.Data, out Configuration? configuration, out _))
            {
                AppliedConfiguration = configuration;
            }
        }

        CheckApplied(entries);
        Supervisor?.Applying(entries);
        if (!Application.TryApply(entries, _batch))
        {
            return;
        }

        for (int i = 0; i < _batch.Count; i++)
        {
            AnswerApplied(_batchSequences[i], entries[i].Index, _batch.ResultOf(i));
        }

        NoteAppliedTerm(_batch.Last.Term);
        Application.Answered();
        Step(new ReplicaInput.Applied(_batch.Last));
    }

    /// <summary>Only durable entries, in order, each once.</summary>
    private void CheckApplied(List<Entry> entries)
    {
        long expected = _state!.Applied.Index + 1;
        foreach (Entry entry in entries)
        {
            if (entry.Index != expected++)
            {
                throw new ViolationException("entries are applied out of order", $"{Id} applies {entry.Position} instead of {expected - 1}");
            }

            if (!Durable.Holds(entry.Index, entry.Term))
            {
                throw new ViolationException(
                    "an entry was applied that is not durable here", $"{Id} applies {entry.Position}; its log is durable to {Durable.LastIndex}");
            }
        }
    }

    private void Install(SnapshotPoint point)
    {
        _installing = null;
        bool isReseeded = Replica!.Trust == StateTrust.Reseeding && Durable.Holds(point.Position.Index, point.Position.Term);
        if (Durable.Base.Index < point.Position.Index && !isReseeded)
        {
            throw new ViolationException(
                "a state is replaced before its log is durably reset",
                $"{Id} installs the snapshot at {point.Position}; its log begins durably at {Durable.Base}");
        }

        try
        {
            using (Stream image = _snapshots!.OpenRead(point.Position))
            {
                _state!.Restore(image, point.Position);
            }

            ReceivedSnapshots.DeleteBefore(_state, _snapshots, point.Position.Index);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            Fail(exception.Message);
            return;
        }

        if (isReseeded)
        {
            _world.Count("states reseeded");
        }

        _savedThrough = point.Position.Index;
        AppliedConfiguration = point.Configuration;
        Application.Restored();
        Application.Installed();
        _world.Count("snapshots installed");
        _world.Note(Number, $"installs the snapshot at {point.Position.Index}");
        Step(new ReplicaInput.Installed(point));
        NoteAppliedTerm(point.Position.Term);
    }

    /// <summary>The state is pinned first, and written some time later, beside whatever is applied meanwhile.</summary>
    private void BeginSave()
    {
        PinState();
        After(Application.DrawDurationNs(HostWork.WriteSaved), () => Step(new ReplicaInput.StateSaved(EndSave())));
    }

    private long EndSave()
    {
        _savePending = false;
        long durable;
        try
        {
            durable = SaveState();
        }
        catch (IOException exception)
        {
            _world.Note(Number, $"cannot save its state: {exception.Message}");
            durable = 0;
        }

        _savedThrough = Math.Max(_savedThrough, durable);
        return durable;
    }

    private void PinState()
    {
        if (!_state!.IsDurable)
        {
            _pinned = _state.Capture();
            _pinnedPoint = PointAt(_pinned.Applied);
        }
    }

    private long SaveState()
    {
        if (_state!.IsDurable)
        {
            long flushed = _state.Applied.Index;
            _state.Flush();
            _world.Count("states flushed");
            return _state.DurableIndex <= flushed && Application.IsFlushed
                ? _state.DurableIndex
                : throw new ViolationException(
                    "a state is called durable that is not",
                    $"{Id} says {_state.DurableIndex}; {flushed} is applied{(Application.IsFlushed ? string.Empty : " and not flushed")}");
        }

        if (_pinned is null)
        {
            PinState();
        }

        using (IStateImage image = _pinned!)
        using (SnapshotWriter writer = _snapshots!.Begin(_pinnedPoint!))
        {
            _pinned = null;
            image.WriteTo(writer.Content);
            writer.Commit();
        }

        _snapshots.DeleteOlderThan(_pinnedPoint!.Position);
        _world.Count("snapshots saved");
        return _pinnedPoint.Position.Index;
    }

    private void Discard(LogPosition declined)
    {
        if (Plan.SnapshotBytes is not null)
        {
            _world.Count("snapshots declined");
            ReceivedSnapshots.Discard(_state!, _snapshots!, position => position == declined);
        }
    }

    private void SendSnapshot(SnapshotSend send)
    {
        if (!Application.MaySendState)
        {
            Step(new ReplicaInput.SnapshotSent(send.To, Delivered: false, 0));
            return;
        }

        IStateImage image = send.ForWitness ? _state!.CaptureForWitness() : _state!.Capture();
        SnapshotPoint point = PointAt(image.Applied);
        Step(new ReplicaInput.SnapshotSending(send.To, point.Position.Index));
        if (Application.DrawDurationNs(HostWork.WriteSent) is > 0 and long delayNs)
        {
            After(delayNs, () => Carry(send, point, image));
        }
        else
        {
            Carry(send, point, image);
        }
    }

    private void Carry(SnapshotSend send, SnapshotPoint point, IStateImage image)
    {
        var content = new MemoryStream();
        using (image)
        {
            Action<Stream> write = image is INativeImage { HasNativeFormat: true } native ? native.WriteNativeTo : image.WriteTo;
            write(content);
        }

        if (Cluster.Route(this, send.To) is { } to)
        {
            _world.Delivery.SendSnapshot(this, to, send, point, content.ToArray());
        }
        else
        {
            Step(new ReplicaInput.SnapshotSent(send.To, Delivered: false, 0));
        }
    }

    private SnapshotPoint PointAt(LogPosition applied)
    {
        var point = new SnapshotPoint(applied, AppliedConfiguration);
        Application.Captured(point);
        return point;
    }
}
