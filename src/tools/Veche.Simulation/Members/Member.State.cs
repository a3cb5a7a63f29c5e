using Veche.Api;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Verdicts;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Watching;

namespace Veche.Simulation.Members;

/// <summary>What is applied, saved and installed must be what was committed.</summary>
internal sealed partial class Member : IEventSink
{
    private WatchHub? _hub;

    /// <summary>The last term in which its count of leases was looked at.</summary>
    private long _countsInTerm;

    /// <summary>Where watches are opened.</summary>
    public WatchHub Hub => _hub!;

    /// <inheritdoc/>
    public void Publish(long revision, IReadOnlyList<StoredEvent> events)
    {
        if (!IsStateWrong && _world.Model.Difference(revision, events) is { } wrong)
        {
            throw new ViolationException("a state machine did not do what was committed", $"{Id}: {wrong}");
        }

        _hub!.Publish(revision, events);
    }

    /// <inheritdoc/>
    public void Reset() => _hub!.Reset();

    /// <summary>
    /// Members of a world store values differently, and each start changes that: every value once, only the long ones once, or all twice, as in format 1.
    /// No random number is drawn for it.
    /// </summary>
    private void ChooseStoreFormat() => Store.LargeValueBytes = ((_world.Plan.Seed + (ulong)Number + (ulong)Incarnation) % 3) switch
    {
        0 => 1,
        1 => ValueBytes.ShortLength + 1,
        _ => int.MaxValue,
    };

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        CheckCommitted(entries);
        _world.Model.TakeThrough(entries[^1].Index);
        try
        {
            Store.Apply(batch);
            if (Store.NeedsTidying)
            {
                // A server does it when it is due by its clock; here a piece comes behind each batch.
                Store.Tidy();
            }
        }
        catch (StateDamagedException exception) when (IsStateWrong)
        {
            // What was to be applied is in the log, and is applied to the state that takes this one's place.
            Suspect(exception.Message);
            return false;
        }

        SeeToFinding();
        CheckAuth(always: false);
        return true;
    }

    public override void Answered()
    {
        CheckLeaseTimes();
        ServeThoseWithTokens();
    }

    public override void Restored()
    {
        base.Restored();
        IsStateWrong = false;
    }

    public override void Installed()
    {
        if (_leads && _countsInTerm != Core.Term)
        {
            // It goes on counting from what the new state has recorded; what it has recorded itself since then may be less, and is no beginning.
            _world.Count("states of a leader replaced before its lease times were checked");
            _countsInTerm = Core.Term;
        }

        CheckState();
        ServeThoseWithTokens();
    }

    public override void Captured(SnapshotPoint point) => CheckConfiguration(point, "a snapshot has another configuration than was committed");

    private void CheckConfiguration(SnapshotPoint point, string property)
    {
        Canon canon = _world.Judge.Canon;
        if (!canon.IsInForce(point.Configuration, point.Position.Index))
        {
            throw new ViolationException(property, $"{Id} has {point.Configuration} at {point.Position}; it should be {canon.ConfigurationAt(point.Position.Index)}");
        }
    }

    /// <summary>
    /// A state that comes from a disk, a snapshot or the network is what the committed commands make, now and as far back as can be asked for.
    /// </summary>
    public void CheckState()
    {
        if (IsWitness)
        {
            CheckThatThereIsNone();
            return;
        }

        if (IsStateWrong)
        {
            return;
        }

        ReferenceModel model = _world.Model;
        model.TakeThrough(_world.Judge.Canon.CommittedIndex);
        long now = Store.CurrentRevision;
        long oldest = Math.Max(1, Store.CompactRevision);
        for (int look = 0; look < 3; look++)
        {
            var everything = new RangeRequest { Key = KeyNames.Bytes(0), RangeEnd = KeyNames.End, Revision = look == 0 ? 0 : _random.Between(oldest, now) };
            RangeResponse found = Store.Range(everything, Cluster);
            RangeResponse expected = model.Range(everything, now);
            if (!found.Equals(expected))
            {
                throw new ViolationException(
                    "a member's state is not what was committed",
                    $"{Id} at {Store.Applied}, revision {everything.Revision}: has {found}; should have {expected}");
            }

            if (look == 0 && Store.Keys != found.Count)
            {
                throw new ViolationException("a member's state is not what was committed", $"{Id} has {found.Count} keys and counts {Store.Keys}");
            }
        }

        if (Store.Applied.Index == model.Index && !Store.Alarms.Select(static alarm => (alarm.MemberID, alarm.Alarm)).Order().SequenceEqual(model.Alarms))
        {
            throw new ViolationException(
                "a member's state is not what was committed",
                $"{Id} has alarms {string.Join(' ', Store.Alarms)}; should have {string.Join(' ', model.Alarms)}");
        }

        if (Store.Applied.Index == model.Index && !Store.Leases().SequenceEqual(model.Leases))
        {
            throw new ViolationException(
                "a member's state is not what was committed",
                $"{Id} has leases {string.Join(' ', Store.Leases())}; should have {string.Join(' ', model.Leases)}");
        }

        CheckAuth(always: true);
    }

    /// <summary>
    /// A leader that begins to count gives no lease more than what is recorded of it, and an election timeout; unless its holder has been
    /// there before anybody could look.
    /// </summary>
    private void CheckLeaseTimes()
    {
        if (!_leads || !IsBelieved || _countsInTerm == Core.Term || _world.Model.Index != Store.Applied.Index)
        {
            return;
        }

        foreach (LeaseRecord lease in _world.Model.Leases)
        {
            if (Leases.Lessor.RemainingSeconds(lease.Id, LocalNow) is not { } left)
            {
                return;
            }

            long recorded = lease.RemainingSeconds == lease.TtlSeconds - 1 ? lease.TtlSeconds : lease.RemainingSeconds;
            if (left > recorded + ((Host.Plan.ElectionTimeoutMs + 999) / 1000) && !Leases.Renewed.Contains(lease.Id))
            {
                throw new ViolationException("a new leader gives a lease time back", $"{Id}: {lease} has {left} s left");
            }
        }

        _countsInTerm = Core.Term;
    }

    private void CheckThatThereIsNone()
    {
        if (Store.Keys > 0
            || Store.CurrentRevision != KeyValueStore.FirstRevision
            || Store.Leases().Any()
            || Store.Auth.Users.Count > 0
            || Store.Auth.Roles.Count > 0)
        {
            throw new ViolationException("a witness holds data", $"{Id} at {Store.Applied} has {Store.Keys} keys at revision {Store.CurrentRevision}");
        }
    }

    private void CheckCommitted(List<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            if (entry.Index > _world.Judge.Canon.CommittedIndex || _world.Judge.Canon.CommittedTerm(entry.Index) != entry.Term)
            {
                throw new ViolationException("an entry was applied that is not committed", $"{Id} applies {entry.Position}");
            }

            if (!(IsWitness && entry.Data.IsEmpty) && !_world.Judge.Canon.EntryAt(entry.Index).Data.Span.SequenceEqual(entry.Data.Span))
            {
                throw new ViolationException("an entry was applied with other contents than were committed", $"{Id} applies {entry.Position}");
            }
        }
    }
}
