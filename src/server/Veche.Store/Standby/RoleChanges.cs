using Google.Protobuf.Collections;
using Veche.Api.Replication;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>
/// The rules for a cluster's role. Each method changes a copy of the state, or returns why not. They keep two clusters from both accepting writes:
/// a standby promotes only in the attempt for which it saw its source fenced, and the source resumes only after it saw that attempt aborted.
/// </summary>
internal static class RoleChanges
{
    public const int MaxStandbys = 8;
    public const int MaxGateways = 256;

    /// <param name="state">A copy, to be discarded after an error.</param>
    /// <param name="command">Any but those that carry data.</param>
    /// <param name="revision">The store's.</param>
    public static StoreError? Apply(StandbyState state, StandbyCommand command, long revision) => command.BodyCase switch
    {
        StandbyCommand.BodyOneofCase.Demote => Demote(state, command.Demote),
        StandbyCommand.BodyOneofCase.SetStandby => SetStandby(state, command.SetStandby),
        StandbyCommand.BodyOneofCase.SetGateway => SetGateway(state, command.SetGateway),
        _ when command.Generation != state.Generation => StandbyErrors.Outdated,
        StandbyCommand.BodyOneofCase.Follow => Follow(state, command.Follow, revision),
        StandbyCommand.BodyOneofCase.BeginTakeover => BeginTakeover(state, command.BeginTakeover),
        StandbyCommand.BodyOneofCase.AbortTakeover => AbortTakeover(state, command.AbortTakeover),
        StandbyCommand.BodyOneofCase.EndTakeover => EndTakeover(state),
        StandbyCommand.BodyOneofCase.Promote => Promote(state, command.Promote, revision),
        StandbyCommand.BodyOneofCase.Resume => Resume(state),
        StandbyCommand.BodyOneofCase.Fence => Fence(state),
        _ => StoreErrors.UnknownCommand,
    };

    /// <summary>Adopts the source's epochs that had begun by a revision.</summary>
    public static void AdoptHistory(StandbyState state, RepeatedField<Epoch> history, long revision)
    {
        foreach (Epoch epoch in history.Skip(state.History.Count).TakeWhile(epoch => epoch.ForkRevision <= revision))
        {
            state.History.Add(epoch);
            state.YieldedToAttempt = 0;
        }
    }

    private static StoreError? Follow(StandbyState state, Follow follow, long revision)
    {
        bool isNew = state.Role == ClusterRole.Primary && !follow.IsSuperseded;
        if (follow.Source is null || state.Takeover is not null || (isNew && (revision != follow.CheckedRevision || state.Standbys.Count > 0)))
        {
            return StandbyErrors.Outdated;
        }

        if (isNew)
        {
            state.History.Clear();
        }
        else if (state.History.Count == 0)
        {
            state.History.AddRange(follow.History);
        }

        // The store decides, not the leader: a superseded primary accepts writes until this command.
        if (follow.RollbackAfter > 0 && revision > follow.RollbackAfter && state.Role != ClusterRole.Copying)
        {
            state.RollbackAfter = follow.RollbackAfter;
        }

        ClusterRole role = isNew || state.Role == ClusterRole.Copying ? ClusterRole.Copying
            : state.RollbackAfter > 0 ? ClusterRole.Fenced
            : ClusterRole.Standby;
        state.NeedsCopy = follow.NeedsCopy || role != ClusterRole.Standby;
        state.YieldedToAttempt = follow.Source.ClusterId == state.Source?.ClusterId && !state.NeedsCopy ? state.YieldedToAttempt : 0;
        return Become(state, role, follow.Source);
    }

    private static StoreError? BeginTakeover(StandbyState state, BeginTakeover begin)
    {
        if (state is not { Role: ClusterRole.Standby, Source: not null, Takeover: null, NeedsCopy: false, YieldedToAttempt: 0 })
        {
            return StandbyErrors.Outdated;
        }

        state.Takeover = new Takeover { Attempt = ++state.Generation, TimeoutMs = begin.TimeoutMs, ComparesHashes = begin.ComparesHashes };
        state.AbortReason = string.Empty;
        return null;
    }

    private static StoreError? AbortTakeover(StandbyState state, AbortTakeover abort)
    {
        if (state.Takeover is not { IsAborting: false })
        {
            return StandbyErrors.Outdated;
        }

        state.Takeover.IsAborting = true;
        state.AbortReason = abort.Reason;
        state.Generation++;
        return null;
    }

    private static StoreError? EndTakeover(StandbyState state)
    {
        if (state.Takeover is not { IsAborting: true })
        {
            return StandbyErrors.Outdated;
        }

        state.Takeover = null;
        state.Generation++;
        return null;
    }

    private static StoreError? Promote(StandbyState state, Promote promote, long revision)
    {
        bool isForced = promote.Bump > 0;
        if (state is not { Role: ClusterRole.Standby or ClusterRole.Fenced, Source: { } source } || promote.Bump > long.MaxValue / 2 - revision)
        {
            return StandbyErrors.Outdated;
        }

        if (!isForced && (state.Takeover is not { IsAborting: false } || promote.Revision != revision))
        {
            return StandbyErrors.Outdated;
        }

        if (!isForced && source.Kind == RemoteCluster.Types.Kind.Etcd && state.Gateways.Any(gateway => gateway.HeldAttempt != state.Takeover.Attempt))
        {
            return StandbyErrors.GatewayNotHeld;
        }

        state.History.Add(new Epoch { Id = promote.EpochId, ForkRevision = revision, IsForced = isForced, AcceptsAnyKeepAlive = promote.AcceptsAnyKeepAlive });
        state.AbortReason = string.Empty;
        Become(state, ClusterRole.Primary, null);
        if (source.Kind == RemoteCluster.Types.Kind.Veche)
        {
            AddStandby(state, source);
        }

        return null;
    }

    /// <summary>May arrive late, twice, or after a later attempt's. Then the cluster yields to an attempt that is over, sees that, and resumes.</summary>
    private static StoreError? Demote(StandbyState state, Demote demote)
    {
        bool yieldsAlready = state.YieldedToAttempt != 0 && state.Source.ClusterId == demote.Successor?.ClusterId;
        bool isOfThisEpoch = state.History.Count > 0 && state.History[^1].Id == demote.EpochId;
        if (demote.Successor is null || demote.Attempt == 0 || !isOfThisEpoch || (state.Role != ClusterRole.Primary && !yieldsAlready))
        {
            return StandbyErrors.CannotDemote;
        }

        if (demote.Attempt <= state.YieldedToAttempt)
        {
            return null;
        }

        state.YieldedToAttempt = demote.Attempt;
        return Become(state, ClusterRole.Standby, demote.Successor);
    }

    private static StoreError? Resume(StandbyState state)
    {
        if (state.Role != ClusterRole.Standby || (state.Source is not null && state.YieldedToAttempt == 0))
        {
            return StandbyErrors.Outdated;
        }

        // It is a standby again, and may be promoted by force one day.
        if (state.Source is { } successor)
        {
            AddStandby(state, successor);
        }

        return Become(state, ClusterRole.Primary, null);
    }

    private static StoreError? Fence(StandbyState state) =>
        state.Role == ClusterRole.Primary ? Become(state, ClusterRole.Standby, null) : StandbyErrors.Outdated;

    private static StoreError? SetStandby(StandbyState state, SetStandby set)
    {
        if (set.Standby is not { } standby)
        {
            return StoreErrors.UnknownCommand;
        }

        Remove(state.Standbys, known => known.ClusterId == standby.ClusterId);
        if (set.Remove)
        {
            return null;
        }

        if (state.History.Count == 0 && state.Role != ClusterRole.Copying)
        {
            state.History.Add(new Epoch { Id = set.OwnClusterId });
        }

        state.Standbys.Add(standby);
        return state.Standbys.Count > MaxStandbys ? StandbyErrors.TooMany : null;
    }

    private static StoreError? SetGateway(StandbyState state, SetGateway set)
    {
        if (set.Gateway is not { } gateway)
        {
            return StoreErrors.UnknownCommand;
        }

        Remove(state.Gateways, known => known.Name == gateway.Name);
        if (!set.Remove)
        {
            state.Gateways.Add(gateway);
        }

        return state.Gateways.Count > MaxGateways ? StandbyErrors.TooMany : null;
    }

    private static StoreError? Become(StandbyState state, ClusterRole role, RemoteCluster? source)
    {
        (state.Role, state.Source, state.Takeover) = (role, source, null);
        state.Generation++;
        Remove(state.Standbys, known => known.ClusterId == source?.ClusterId);
        if (role == ClusterRole.Primary)
        {
            (state.YieldedToAttempt, state.NeedsCopy, state.RollbackAfter) = (0, false, 0);
        }

        return null;
    }

    /// <summary>It may be there already: its registration can arrive after the roles were swapped.</summary>
    private static void AddStandby(StandbyState state, RemoteCluster standby)
    {
        if (state.Standbys.Count < MaxStandbys && state.Standbys.All(known => known.ClusterId != standby.ClusterId))
        {
            state.Standbys.Add(standby);
        }
    }

    private static void Remove<T>(RepeatedField<T> list, Func<T, bool> matches)
    {
        foreach (T item in list.Where(matches).ToList())
        {
            list.Remove(item);
        }
    }
}
