using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Images;
using Veche.Store.Mvcc;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>What must happen between a command and the next one.</summary>
[Flags]
internal enum StandbyEffects
{
    None = 0,
    RoleChanged = 1,
    RevisionJumped = 2,
    DropData = 4,
}

/// <summary>Applies the commands by which a standby follows its source, and those that change the role, to the engine's batch.</summary>
internal sealed class StandbyWriter(IKeyValueEngine engine, StandbyState stored, Action<MvccWriter, LogPosition> cutBatch, Func<long> stopsAtRevision)
{
    /// <summary>With the commands of the open batch.</summary>
    public StandbyState State { get; private set; } = stored;

    /// <summary>Of the last command. The store clears them when it has carried them out.</summary>
    public StandbyEffects Effects { get; set; }

    /// <summary>What a new copy keeps: the cluster's own members and alarms, and the users, so that the cluster is never open to all.</summary>
    private static ReadOnlySpan<byte> KindsKeptByCopy => [KeyLayout.Downgrade, KeyLayout.Member, KeyLayout.Auth, KeyLayout.Alarm, KeyLayout.Removed];

    public static StandbyState Read(IKeyValueEngine engine)
    {
        using IEngineView view = engine.OpenView();
        return StandbyState.Parser.ParseFrom(view.Get([KeyLayout.Standby]) ?? []);
    }

    /// <summary>The state in which a new copy begins.</summary>
    public MemoryStream ImageWithoutData(StandbyState committed, LogPosition at)
    {
        StandbyState state = committed.Clone();
        (state.Role, state.NeedsCopy, state.RollbackAfter, state.CopiedRecords, state.Fragments) = (ClusterRole.Copying, false, 0, 0, 0);
        state.Generation++;

        var image = new MemoryStream();
        var pairs = new PairWriter(image);
        using (IEngineView view = engine.OpenView())
        using (IEngineIterator iterator = view.OpenIterator())
        {
            foreach (byte kind in KindsKeptByCopy)
            {
                for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
                {
                    pairs.Write(iterator.Key, iterator.Value);
                }
            }
        }

        pairs.Write([KeyLayout.Meta], new StoreMeta(at, KeyValueStore.FirstRevision, 0, 0, 0, 0, 0, 0).ToArray());
        pairs.Write([KeyLayout.Standby], state.ToByteArray());
        pairs.End();
        image.Position = 0;
        return image;
    }

    public static StoreError? RefusedByRole(StandbyState state, Command command) => state.Role == ClusterRole.Primary ? null : command.BodyCase switch
    {
        Command.BodyOneofCase.Put or Command.BodyOneofCase.DeleteRange or Command.BodyOneofCase.Txn or Command.BodyOneofCase.Compact
            or Command.BodyOneofCase.LeaseGrant or Command.BodyOneofCase.LeaseRevoke or Command.BodyOneofCase.LeaseCheckpoint
            or Command.BodyOneofCase.SkipRevisions => StandbyErrors.NotPrimary,
        Command.BodyOneofCase.Auth when command.Auth.BodyCase != AuthCommand.BodyOneofCase.IssueToken => StandbyErrors.NotPrimary,
        Command.BodyOneofCase.Session when command.Session.BodyCase == SessionCommand.BodyOneofCase.Open => StandbyErrors.NotPrimary,
        _ => null,
    };

    /// <summary>Answers with the state after the command.</summary>
    public object Apply(MvccWriter writer, AuthWriter auth, StandbyCommand command, long term, LogPosition? before)
    {
        // A deposed leader's command may reach the next leader's log, behind newer changes.
        if (command.Term != 0 && command.Term != term)
        {
            return StoreErrors.DecidedInAnotherTerm;
        }

        writer.AnswersAreWanted = false;
        StandbyState state = State.Clone();
        bool isCurrent = command.Generation == state.Generation && state.Source is not null;
        StoreError? error = command.BodyCase switch
        {
            StandbyCommand.BodyOneofCase.Changes => isCurrent ? ApplyChanges(writer, auth, state, command.Changes) : StandbyErrors.Outdated,
            StandbyCommand.BodyOneofCase.BeginCopy => isCurrent ? BeginCopy(state) : StandbyErrors.Outdated,
            StandbyCommand.BodyOneofCase.Load => isCurrent ? LoadCopy(writer, state, command.Load) : StandbyErrors.Outdated,
            StandbyCommand.BodyOneofCase.EndCopy => isCurrent ? EndCopy(writer, auth, state, command.EndCopy) : StandbyErrors.Outdated,
            StandbyCommand.BodyOneofCase.Fragment => isCurrent ? AddFragment(writer, auth, state, command.Fragment, term, before) : StandbyErrors.Outdated,
            _ => ChangeRole(writer, state, command),
        };
        return error ?? (object)State;
    }

    private StoreError? ChangeRole(MvccWriter writer, StandbyState state, StandbyCommand command)
    {
        if (RoleChanges.Apply(state, command, writer.Revision) is { } error)
        {
            return error;
        }

        if (command.Promote is { Bump: > 0 and long bump })
        {
            writer.Bump(bump);
            Effects |= StandbyEffects.RevisionJumped;
        }

        // No holder could renew its lease here until now.
        if (state.Role == ClusterRole.Primary && State.Role != ClusterRole.Primary)
        {
            writer.RefreshLeases();
        }

        Keep(state);
        return null;
    }

    private StoreError? ApplyChanges(MvccWriter writer, AuthWriter auth, StandbyState state, Changes changes)
    {
        if (state.Role != ClusterRole.Standby || changes.After != writer.Revision)
        {
            return StandbyErrors.Outdated;
        }

        foreach (SourceLease lease in changes.Granted)
        {
            writer.SetLease(lease.Id, lease.TtlSeconds);
        }

        bool isWhole = changes.Revisions.All(change => writer.Revision < stopsAtRevision() && writer.TryReplay(change));
        RoleChanges.AdoptHistory(state, changes.History, writer.Revision);
        Keep(state);
        if (!isWhole)
        {
            return StandbyErrors.Diverged;
        }

        foreach (long id in changes.Revoked)
        {
            writer.DropLease(id);
        }

        // Refused, without harm, when there is nothing new to compact.
        writer.Compact(new Api.CompactionRequest { Revision = Math.Min(changes.CompactRevision, writer.Revision) });
        if (changes.Users is { } users)
        {
            auth.Replace(users);
        }

        return null;
    }

    private StoreError? BeginCopy(StandbyState state)
    {
        if (!state.NeedsCopy && state.Role != ClusterRole.Copying)
        {
            return StandbyErrors.Outdated;
        }

        Effects |= StandbyEffects.DropData;
        return null;
    }

    private StoreError? LoadCopy(MvccWriter writer, StandbyState state, Load load)
    {
        if (state is not { Role: ClusterRole.Copying, NeedsCopy: false } || load.Offset != state.CopiedRecords)
        {
            return StandbyErrors.Outdated;
        }

        foreach (SourceLease lease in load.Leases)
        {
            writer.SetLease(lease.Id, lease.TtlSeconds);
        }

        foreach (Load.Types.Version version in load.Versions)
        {
            writer.Load(version);
        }

        state.CopiedRecords += load.Leases.Count + load.Versions.Count;
        Keep(state);
        return null;
    }

    private StoreError? EndCopy(MvccWriter writer, AuthWriter auth, StandbyState state, EndCopy end)
    {
        if (state is not { Role: ClusterRole.Copying, NeedsCopy: false } || end.Records != state.CopiedRecords)
        {
            return StandbyErrors.Outdated;
        }

        writer.EndLoad(end.Revision, end.CompactRevision);
        auth.Replace(end.Users ?? new SourceUsers());
        state.History.Clear();
        RoleChanges.AdoptHistory(state, end.History, end.Revision);
        (state.Role, state.CopiedRecords) = (ClusterRole.Standby, 0);
        state.Generation++;
        Effects |= StandbyEffects.RevisionJumped;
        Keep(state);
        return null;
    }

    /// <summary>Fragments are part of the state, so that a member that restarts or gets a snapshot between two of them applies the same command.</summary>
    private StoreError? AddFragment(MvccWriter writer, AuthWriter auth, StandbyState state, Fragment fragment, long term, LogPosition? before)
    {
        if (fragment.Index != 0 && fragment.Index != state.Fragments)
        {
            return StandbyErrors.Outdated;
        }

        using var whole = new MemoryStream();
        if (fragment.IsLast)
        {
            if (before is { } position)
            {
                cutBatch(writer, position);
            }

            for (int i = 0; i < fragment.Index; i++)
            {
                whole.Write(engine.Get(KeyLayout.FragmentKey(i)));
            }

            whole.Write(fragment.Data.Span);
        }

        for (int i = fragment.IsLast ? 0 : fragment.Index; i < state.Fragments; i++)
        {
            engine.Batch.Delete(KeyLayout.FragmentKey(i));
        }

        state.Fragments = fragment.IsLast ? 0 : fragment.Index + 1;
        Keep(state);
        if (!fragment.IsLast)
        {
            engine.Batch.Put(KeyLayout.FragmentKey(fragment.Index), fragment.Data.Span);
            return null;
        }

        StandbyCommand command = StandbyCommand.Parser.ParseFrom(whole.GetBuffer().AsSpan(0, (int)whole.Length));
        return Apply(writer, auth, command, term, before: null) as StoreError;
    }

    private void Keep(StandbyState state)
    {
        if (!state.Equals(State))
        {
            Effects |= state.Role == State.Role ? StandbyEffects.None : StandbyEffects.RoleChanged;
            State = state;
            engine.Batch.Put([KeyLayout.Standby], state.ToByteArray());
        }
    }
}
