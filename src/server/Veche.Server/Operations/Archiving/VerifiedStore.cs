using System.Globalization;
using Veche.Api.Commands;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Standby.Archive;
using Veche.Store;
using Veche.Store.Integrity;
using Veche.Store.Standby;

namespace Veche.Server.Archiving;

/// <summary>A scratch store that hashes its state where the members did, and hears from the log what they had found.</summary>
internal sealed class VerifiedStore : IVerifiedState
{
    private readonly ScratchStore _scratch;
    private readonly Dictionary<long, StateHash.Types.Report> _own = [];
    private readonly SortedDictionary<long, (int Same, int Other)> _others = [];

    /// <param name="workDirectory">Where its files go; null keeps it in memory.</param>
    public VerifiedStore(string? workDirectory = null)
    {
        _scratch = new ScratchStore(workDirectory);
        Store.StateChecked = check =>
        {
            using StateCheck state = check;
            _own[state.Index] = state.Compute(0, 0);
        };
        Store.StateHashed = (hash, _) => Count(hash.Report);
    }

    public IReplayedState State => Store;

    private KeyValueStore Store => _scratch.Store;

    /// <summary>A superseded primary shows its history to no reader, so it has no hash.</summary>
    private (long Revision, long Keys, uint Hash) Summary =>
        (Store.CurrentRevision, Store.Keys, StandbyErrors.OfReads(Store.Standby.Role) is null ? Store.HashHistory(0, out _, out _) : 0);

    public bool DiffersFrom(IVerifiedState other) => Summary != ((VerifiedStore)other).Summary;

    public int SameBetween(long first, long last) => _others.Where(pair => pair.Key >= first && pair.Key <= last).Sum(static pair => pair.Value.Same);

    /// <summary>As among members, more decide: one that was ill had said so, and was mended.</summary>
    public IEnumerable<string> Findings() => _others.Where(static pair => pair.Value.Other > pair.Value.Same).Take(1).Select(static pair =>
        string.Create(CultureInfo.InvariantCulture, $"the state restored at index {pair.Key} is not the one that the members had there"));

    public void Tidy()
    {
        while (Store.NeedsTidying)
        {
            Store.Tidy();
            if (!Store.NeedsTidying && Store.IsCollectionDue)
            {
                Store.CollectGarbage();
            }
        }
    }

    public void Dispose() => _scratch.Dispose();

    private void Count(StateHash.Types.Report? report)
    {
        if (report is null || !_own.TryGetValue(report.Index, out StateHash.Types.Report? own) || own.Format != report.Format)
        {
            return;
        }

        bool isSame = own.Stored == report.Stored && (own.AppliedSince != report.AppliedSince || own.Applied == report.Applied);
        (int same, int other) = _others.GetValueOrDefault(report.Index);
        _others[report.Index] = isSame ? (same + 1, other) : (same, other + 1);
    }
}
