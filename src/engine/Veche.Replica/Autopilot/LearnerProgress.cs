namespace Veche.Replica.Autopilot;

/// <summary>Which learners have stopped catching up, and where that has happened before. Every member keeps this, so a new leader knows it too.</summary>
internal sealed class LearnerProgress
{
    private const int MaxDoublings = 6;

    private readonly Dictionary<string, int> _failures = [];
    private Dictionary<MemberAddress, Progress> _learners = [];

    public bool IsStalled(MemberAddress learner) => _learners.GetValueOrDefault(learner).IsStalled;

    /// <summary>How many stalled learners were removed at an address.</summary>
    public int FailuresAt(string address) => _failures.GetValueOrDefault(address);

    public void Update(AutopilotOptions options, MemberView view, Survey survey, long nowNs)
    {
        if (_failures.Count > AutopilotOptions.MaxSeeds)
        {
            _failures.Clear();
        }

        foreach (MemberAddress removed in _learners.Keys.Except(view.Members).Where(IsStalled))
        {
            _failures[removed.Address] = FailuresAt(removed.Address) + 1;
        }

        _learners = view.Members.Except(view.Voters).ToDictionary(static learner => learner, learner =>
        {
            long applied = survey.Of(learner.Id)?.AppliedIndex ?? 0;
            if (!_learners.TryGetValue(learner, out Progress last) || applied > last.AppliedIndex || applied >= view.CommitIndex)
            {
                return new Progress(applied, nowNs, IsStalled: false);
            }

            // A learner applies nothing while it receives a snapshot. Each attempt gets twice the time, so that a slow transfer ends at last.
            long patienceNs = (options.ReplaceAfter.Ticks * TimeSpan.NanosecondsPerTick) << Math.Min(FailuresAt(learner.Address), MaxDoublings);
            return last with { IsStalled = nowNs - last.AtNs > patienceNs };
        });
    }

    private readonly record struct Progress(long AppliedIndex, long AtNs, bool IsStalled);
}
