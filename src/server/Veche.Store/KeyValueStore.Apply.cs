using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Auth;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using Veche.Store.Watching;

namespace Veche.Store;

/// <summary>Committed commands into the state. A batch goes to the engine as one, together with the position it ends at.</summary>
internal sealed partial class KeyValueStore : IReportsWaits
{
    private readonly byte[] _metaBytes = new byte[StoreMeta.Length];
    private MvccWriter? _writer;

    /// <summary>The last change failed halfway: part of it is still in the engine's batch and in memory.</summary>
    private bool _isHalfDone;

    Action<StallCause?>? IReportsWaits.WaitsFor { get; set; }

    /// <summary>See <see cref="MvccWriter.MaxHeldBytes"/>. Default 12 MiB.</summary>
    internal long MaxHeldBytes { get; set; } = 12 << 20;

    /// <inheritdoc/>
    public void Apply(ApplyBatch batch)
    {
        BeginChange();
        try
        {
            ApplyEntries(batch);
            _isHalfDone = false;
        }
        catch (InvalidProtocolBufferException exception)
        {
            // Commands that make no sense are answered; this is something that was read back.
            throw new StateDamagedException($"a stored record makes no sense: {exception.Message}", exception);
        }
    }

    /// <summary>What would be done after half of a change would take that half with it. Only another state helps, which takes the place of this one.</summary>
    private void BeginChange()
    {
        if (_isHalfDone)
        {
            throw new StateDamagedException("the last change of the state failed halfway");
        }

        // Before anything is changed, so that the host can repeat the call when the volume is full. Outside the lock, so that no reader waits for the disk.
        _engine.FlushIfFull(((IReportsWaits)this).WaitsFor);
        _isHalfDone = true;
    }

    private void ApplyEntries(ApplyBatch batch)
    {
        MvccWriter writer = _writer ??= new MvccWriter(_engine, _leases, _recent, _caches);
        BeginBatch(writer);
        long term = Applied.Term;
        for (int i = 0; i < batch.Count; i++)
        {
            if (writer.IsFull)
            {
                CutBatch(writer, batch.Entries[i - 1].Position);
                FlushBetweenEntries();
            }

            Committed entry = batch.Entries[i];
            if (entry.Position.Term != term)
            {
                term = entry.Position.Term;
                TermRevisions.Note(entry.Position.Index, writer.Revision);
            }

            if (entry.Kind == EntryKind.Command)
            {
                long before = writer.Revision;
                writer.Budget.Reset(entry.WantsResult ? _options.MaxWriteAnswerBytes : 0);
                object result = ApplyEntry(writer, entry, i > 0 ? batch.Entries[i - 1].Position : null);
                Counters.CountResult(result);
                EntryApplied?.Invoke(entry.Position.Index, writer.Revision, result as StoreError);
                if (entry.WantsResult)
                {
                    bool isLate = writer.Budget.UsedBytes > _options.MaxWriteAnswerBytes || writer.Budget.IsExceeded;
                    batch.SetResult(i, isLate && result is not StoreError ? OpenLateAnswer(writer, entry, before) : result);
                }

                if (_standbyWriter.Effects != StandbyEffects.None)
                {
                    writer = CarryOutStandbyEffects(writer, entry.Position, i > 0 ? batch.Entries[i - 1].Position : null);
                }
            }
            else if (entry.Kind == EntryKind.Configuration && !entry.Data.IsEmpty)
            {
                writer.ChangeMembership(entry.Data.Span);
            }
        }

        CommitBatch(writer, batch.Last);
    }

    /// <summary>The batch ends here, before a later entry can compact the history that the answer is read from.</summary>
    private LateAnswer OpenLateAnswer(MvccWriter writer, in Committed entry, long before)
    {
        CutBatch(writer, entry.Position);

        // A copy, because the entry's buffer is used again.
        return new LateAnswer(Command.Parser.ParseFrom(entry.Data.Span), OpenReading(), before);
    }

    /// <summary>A few entries can change millions of keys, so the limit of memory holds within a batch too.</summary>
    private void FlushBetweenEntries()
    {
        Action<StallCause?>? waitsFor = ((IReportsWaits)this).WaitsFor;
        try
        {
            _engine.FlushIfFull(waitsFor);
        }
        catch (StateFullException)
        {
            // Half of a batch cannot be retried. The rest is applied in memory, and the next batch waits for space.
            waitsFor?.Invoke(null);
        }
    }

    private object ApplyEntry(MvccWriter writer, in Committed entry, LogPosition? before)
    {
        Command command;
        try
        {
            command = UsualMessages.ParseCommand(entry.Data);
        }
        catch (InvalidProtocolBufferException)
        {
            return StoreErrors.UnknownCommand;
        }

        ApplyTimer?.Begins();
        object result = ApplyCommand(writer, command, entry, before);
        ApplyTimer?.Ended(command, result is not StoreError);
        return result;
    }

    private object ApplyCommand(MvccWriter writer, Command command, in Committed entry, LogPosition? before)
    {
        // A session keeps the answer for whoever repeats the request.
        writer.AnswersAreWanted = entry.WantsResult || command.SessionId != 0;
        AuthWriter auth = _authWriter ??= new AuthWriter(_engine, _auth);
        if (auth.Current.IsEnabled && RequestPermissions.Check(auth.Current, command, writer.KeysOf) is { } denied)
        {
            return denied;
        }

        if (StandbyWriter.RefusedByRole(_standbyWriter.State, command) is { } notPrimary)
        {
            return notPrimary;
        }

        if (!IsInSession(command))
        {
            return RefusedByAlarm(command) ?? Execute(writer, auth, command, entry, before);
        }

        // Before the alarms: what was done once is answered, whatever has happened since.
        if (_sessions.Answer(command, UserOf(auth.Current, command)) is { } first)
        {
            return first;
        }

        object answer = RefusedByAlarm(command) ?? Execute(writer, auth, command, entry, before);
        _sessions.Done(command, answer, entry.Position.Index, _engine.Batch);
        return answer;
    }

    private object Execute(MvccWriter writer, AuthWriter auth, Command command, in Committed entry, LogPosition? before)
    {
        switch (command.BodyCase)
        {
            case Command.BodyOneofCase.Put:
                return Answered(writer, writer.Put(command.Put));
            case Command.BodyOneofCase.DeleteRange:
                return Answered(writer, writer.DeleteRange(command.DeleteRange));
            case Command.BodyOneofCase.Txn:
                if (before is { } position && AsksForThePast(command.Txn))
                {
                    // The past of a batch is in the engine only once the batch is.
                    CutBatch(writer, position);
                }

                return Answered(writer, writer.Transact(command.Txn));
            case Command.BodyOneofCase.Compact:
                return writer.Compact(command.Compact);
            case Command.BodyOneofCase.LeaseGrant:
                return writer.Grant(command.LeaseGrant);
            case Command.BodyOneofCase.LeaseRevoke:
                return command.ExpiredInTerm == 0
                    ? writer.Revoke(command.LeaseRevoke)
                    : writer.Expire(command.LeaseRevoke, (long)command.ExpiredInTerm, entry.Position.Term);
            case Command.BodyOneofCase.LeaseCheckpoint:
                return writer.Checkpoint(command.LeaseCheckpoint, entry.Position.Term);
            case Command.BodyOneofCase.Member:
                return writer.SetMember(command.Member);
            case Command.BodyOneofCase.Auth:
                return auth.Apply(command.Auth, entry.Position, writer.Revision);
            case Command.BodyOneofCase.Alarm:
                return ChangeAlarm(command.Alarm, writer.Revision);
            case Command.BodyOneofCase.Downgrade:
                return ChangeDowngrade(command.Downgrade, writer.Revision);
            case Command.BodyOneofCase.MemberUpdate:
                return writer.UpdateMember(command.MemberUpdate);
            case Command.BodyOneofCase.StateHash:
                return RecordStateHash(writer, command.StateHash, entry, before);
            case Command.BodyOneofCase.Session:
                return ChangeSession(command.Session, UserOf(auth.Current, command), entry, writer.Revision);
            case Command.BodyOneofCase.Standby:
                return _standbyWriter.Apply(writer, auth, command.Standby, entry.Position.Term, before);
            case Command.BodyOneofCase.SkipRevisions:
                return Skip(writer, command.SkipRevisions);
            default:
                return StoreErrors.UnknownCommand;
        }
    }

    private ResponseHeader Skip(MvccWriter writer, SkipRevisions skip)
    {
        // For a wrong clock, or an earlier bump beyond the clock.
        const long FixedBump = 1_000_000_000;
        if (writer.CompactRevision <= skip.UnlessCompactedAfter)
        {
            writer.Bump(skip.To > writer.Revision ? skip.To - writer.Revision : FixedBump);
            _standbyWriter.Effects |= StandbyEffects.RevisionJumped;
        }

        return new ResponseHeader { Revision = writer.Revision };
    }

    private static object Answered(MvccWriter writer, object answer) => writer.Budget.IsExceeded ? new DroppedAnswer(writer.Revision, answer is TxnResponse) : answer;

    private static bool AsksForThePast(TxnRequest request) => AskForThePast(request.Success) || AskForThePast(request.Failure);

    private static bool AskForThePast(RepeatedField<RequestOp> operations)
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestRange is { Revision: > 0 } || (operations[i].RequestTxn is { } nested && AsksForThePast(nested)))
            {
                return true;
            }
        }

        return false;
    }

    private void BeginBatch(MvccWriter writer)
    {
        writer.Begin(_meta);
        writer.MinReferencedBytes = LargeValueBytes;
        writer.MaxHeldBytes = Math.Min(MaxHeldBytes, SpillLimits?.BatchBytes / 7 * 3 ?? MaxHeldBytes);
        _engine.Batch.SpillLimits = SpillLimits;
        writer.Events.KeepsAll = EventSink is not (null or WatchHub);
        _engine.Batch.Hash = _appliedHash;
    }

    /// <summary>Commits what was applied so far, through a position, and begins anew with what follows: readers see the state at exactly that place.</summary>
    private void CutBatch(MvccWriter writer, LogPosition applied)
    {
        CommitBatch(writer, applied);
        BeginBatch(writer);
    }

    private void CommitBatch(MvccWriter writer, LogPosition applied)
    {
        // What follows is this member's own business: how far the batch goes, and what it clears away.
        _engine.Batch.Hash = null;
        long compacted = writer.CompactRevision;
        StoreMeta meta = _meta with
        {
            Format = writer.HasReferences ? StoreMeta.ReferenceFormat : _meta.Format,
            Applied = applied,
            Revision = writer.Revision,
            CompactRevision = compacted,
            DataBytes = writer.DataBytes,
            HistoryBytes = writer.HistoryBytes,
            Keys = writer.Keys,
            AppliedHash = _appliedHash.Value,
            AppliedHashSince = _appliedHashSince
        };
        meta.Encode(_metaBytes);
        StandbyState standbyBefore = _standby;

        // Before the new revision of users shows: a token that has ended must not be recognised at it.
        _authWriter?.Tell(AuthObserver);
        lock (_stateLock)
        {
            _engine.Batch.Put([KeyLayout.Meta], _metaBytes);
            _engine.Commit();
            writer.Committed();
            _meta = meta;
            _auth = _authWriter?.Current ?? _auth;
            _standby = _standbyWriter.State;
            _historyFloor = _standbyWriter.Effects.HasFlag(StandbyEffects.RevisionJumped) ? compacted : _historyFloor;
            Volatile.Write(ref _state, StoreState.Of(_engine, meta));
        }

        Advanced?.Invoke();

        foreach ((long revision, List<StoredEvent>? events, KeyRange keys) in writer.Events.Revisions)
        {
            Publish(revision, events, keys);
        }

        writer.Published();
        Counters.CountChanges(writer.Events.Puts, writer.Events.Deletions);
        TellOfLeases(writer, standbyBefore, applied.Term);
        if (writer.ChangedMembers)
        {
            LoadMembers();
            MembersChanged?.Invoke();
        }

        if (!ReferenceEquals(standbyBefore, _standby))
        {
            StandbyChanged?.Invoke();
        }

        writer.End();
    }

    private void Publish(long revision, List<StoredEvent>? events, KeyRange keys)
    {
        if (events is null)
        {
            (EventSink as WatchHub)?.PublishWithoutEvents(revision, keys);
        }
        else if (EventSink is WatchHub hub)
        {
            hub.Publish(revision, events, _engine, _caches.Values);
        }
        else if (EventSink is { } sink)
        {
            StoredEvent.ReadPrevious(events, _engine, _caches.Values);
            events.ForEach(static stored => stored.CopyBorrowedValues());
            sink.Publish(revision, events);
        }
    }
}
