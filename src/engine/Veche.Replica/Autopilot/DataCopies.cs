using Veche.Raft;

namespace Veche.Replica.Autopilot;

/// <summary>The data of ids that the process has given up. A copy is deleted only on proof that the cluster has every entry of it.</summary>
internal sealed class DataCopies(IAutopilotDirectory directory)
{
    private IReadOnlyList<DataCopy>? _copies;

    /// <summary>The paths of those without that proof, as of the last time that the cluster was healthy.</summary>
    public IReadOnlyList<string> Kept { get; private set; } = [];

    /// <param name="state">Of a member.</param>
    /// <param name="view">That member.</param>
    /// <param name="survey">The members that have answered.</param>
    /// <param name="isHealthy">All voters keep up, and this is one of them. Until then a copy stays, unless its space is needed.</param>
    /// <exception cref="IOException">The directory cannot be used.</exception>
    public void Sweep(AutopilotState state, MemberView view, Survey survey, bool isHealthy)
    {
        // An operator may remove a copy, or start a member on it, at any time.
        if (_copies is null || _copies.Any(IsDue) || !_copies.All(directory.Exists))
        {
            _copies = directory.ReadCopies();
        }

        foreach (DataCopy copy in _copies.Where(IsDue))
        {
            directory.Delete(copy);
            _copies = [.. _copies.Where(other => other != copy)];
        }

        Kept = [.. _copies.Select(static copy => copy.Path).Where(path => isHealthy || Kept.Contains(path))];

        bool IsDue(DataCopy copy)
        {
            if (copy.Log is not { } log)
            {
                return false;
            }

            if (isHealthy)
            {
                return log.IsContainedIn(view.Lineage, view.AppliedIndex);
            }

            MemberId[] others = [.. state.Members.Select(static member => member.Id).Where(id => id != state.Id)];
            return copy.BlocksJoin && 2 * others.Count(id => survey.Of(id) is { } report && log.IsContainedIn(report.Lineage, report.AppliedIndex)) > others.Length;
        }
    }
}
