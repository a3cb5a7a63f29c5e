using Google.Protobuf;
using Veche.Api.Replication;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>The first copy, and a new one. The old data is dropped only when the whole snapshot is here. A new leader starts the copy again.</summary>
internal sealed partial class StandbyDriver
{
    private const int MaxTriesOfLoad = 5;

    /// <summary>After a failure: each try costs the source a snapshot.</summary>
    private const int CopyRetryFactor = 8;

    /// <summary>How many bytes of the snapshot are loaded; null when none is being loaded. May be read from any thread.</summary>
    public long? LoadedBytes => _copy?.ReadBytes;

    private volatile StandbyCopy? _copy;

    private IEnumerable<StandbyStep> Copy(StandbyState state)
    {
        // Only a hash shows that this release has read etcd's snapshot as etcd meant it.
        (_divergence, _needs) = (null, state.Source.Kind == RemoteCluster.Types.Kind.Etcd ? Proof.Hash : Proof.Fingerprint);
        Upstream = [];
        foreach (StandbyStep step in TryCopy(state))
        {
            yield return step;
        }

        (_copy, IsBroken) = (null, HasFailedForLong(Problem));
        if (Problem is not null)
        {
            yield return new StandbyStep.Wait(CopyRetryFactor * options.RetryMs, store.Standby);
        }
    }

    private IEnumerable<StandbyStep> TryCopy(StandbyState state)
    {
        var before = new StandbyStep.Fetch(state.Source, new FetchRequest());
        yield return before;
        if ((Problem = before.Error ?? CannotCopy(state, before.Report!)) is not null)
        {
            yield break;
        }

        // Revisions that the source may lack must be marked for the rollback file first. Only a forced promotion there tells which these are.
        // Any other need for a copy may come from a restore of either cluster.
        Lineage lineage = Lineage.Of(state, options.Self().ClusterId, before.Report!);
        long shared = lineage.IsForced ? lineage.ForkRevision : KeyValueStore.FirstRevision;
        if (state.Role != ClusterRole.Copying && shared < (KeyValueStore.SavesAfter(state) ?? store.CurrentRevision))
        {
            Follow supersede = SourceChecks.Supersede(state, options.Self().ClusterId, state.Source, lineage with { ForkRevision = shared });
            StandbyStep.Propose follow = Propose(state, new StandbyCommand { Follow = supersede });
            yield return follow;
            Problem = follow.Error;
            yield break;
        }

        var download = new StandbyStep.Download(state.Source);
        yield return download;
        if ((Problem = download.Error) is not null)
        {
            yield break;
        }

        // A snapshot does not say of which epoch it is.
        var after = new StandbyStep.Fetch(state.Source, new FetchRequest());
        yield return after;
        if ((Problem = after.Error ?? CannotCopy(state, after.Report!)) is not null || !IsOfOneEpoch(before.Report!, after.Report!))
        {
            yield break;
        }

        StandbyStep.Propose begin = Propose(state, new StandbyCommand { BeginCopy = new BeginCopy() });
        yield return begin;
        if ((Problem = begin.Error) is not null || store.Standby.Generation != state.Generation + 1)
        {
            yield break;
        }

        // Without a newer epoch, nothing else shows that the other clusters were compared with data that is gone.
        bool hasNewerEpoch = lineage.Relation is Relation.OtherIsNewer or Relation.Split;
        foreach (RemoteCluster other in store.Standby.Standbys.Where(known => !hasNewerEpoch && known.Divergence.Length == 0))
        {
            StandbyStep.Propose mark = MarkNotCompared(store.Standby, other);
            yield return mark;
            if ((Problem = mark.Error) is not null || store.Standby.Generation != state.Generation + 1)
            {
                yield break;
            }
        }

        _copy = new StandbyCopy(download.Snapshot!, options.BatchBytes);
        foreach (StandbyStep step in LoadAll(store.Standby, _copy, Lineage.HistoryOf(after.Report!.State, after.Report.ClusterId)))
        {
            yield return step;
        }
    }

    private string? CannotCopy(StandbyState state, SourceReport report)
    {
        Lineage lineage = Lineage.Of(state, options.Self().ClusterId, report);
        if (lineage.Relation == Relation.Split && state.Role == ClusterRole.Fenced && report.State is { Role: ClusterRole.Fenced } theirs
            && theirs.Source.ClusterId == options.Self().ClusterId)
        {
            return "both clusters were told to give up their data, and none has dropped it; run 'veche standby promote --force' at the one to keep";
        }

        bool mayReplace = state.History.Count == 0 || state.Source.MayReplace || (lineage.Relation == Relation.Split && state.Role != ClusterRole.Standby);
        return SourceChecks.WrongCluster(state.Source, report) ?? SourceChecks.HasNoData(report) ?? (mayReplace ? null : SourceChecks.Unfit(lineage, report));
    }

    private static bool IsOfOneEpoch(SourceReport before, SourceReport after) =>
        Lineage.Of(before.State ?? new StandbyState(), before.ClusterId, after).Relation == Relation.Same;

    private IEnumerable<StandbyStep> LoadAll(StandbyState state, StandbyCopy copy, IReadOnlyList<Epoch> history)
    {
        using IEnumerator<StandbyCommand> commands = CommandsOf(copy, history).GetEnumerator();
        while (TryRead(commands))
        {
            // After an unknown outcome the store says whether the command was applied. A second copy of it is refused by its offset.
            long offset = commands.Current.Load?.Offset ?? store.Standby.CopiedRecords;
            for (int tries = 0; store.Standby.Generation == state.Generation && store.Standby.CopiedRecords == offset; tries++)
            {
                if (tries == MaxTriesOfLoad)
                {
                    Problem = _refusal;
                    yield break;
                }

                foreach (StandbyStep step in ProposeInFragments(state, commands.Current))
                {
                    yield return step;
                }
            }

            if (store.Standby.Generation != state.Generation)
            {
                yield break;
            }
        }
    }

    private static IEnumerable<StandbyCommand> CommandsOf(StandbyCopy copy, IReadOnlyList<Epoch> history)
    {
        foreach (Load load in copy.Loads())
        {
            yield return new StandbyCommand { Load = load };
        }

        yield return new StandbyCommand { EndCopy = copy.End(history) };
    }

    private bool TryRead(IEnumerator<StandbyCommand> commands)
    {
        try
        {
            return commands.MoveNext();
        }
        catch (Exception exception) when (exception is InvalidDataException or InvalidProtocolBufferException or IOException)
        {
            Problem = $"cannot read the source's snapshot: {exception.Message}";
            return false;
        }
    }
}
