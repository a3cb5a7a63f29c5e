using Veche.Raft;

namespace Veche.Embedding.Testing.Checks;

/// <summary>
/// A field that a snapshot loses is a cache or a bug, and only a later command tells which. Few commands meet a field that is rarely set. So the history is
/// continued from such a snapshot many times, with other commands.
/// </summary>
internal sealed class RareLosses(Subject subject)
{
    private const int ClustersPerField = 10;
    private const int Continuations = 50;
    private const int CommandsPerContinuation = 10;
    private const int Member = 0;

    private readonly Dictionary<string, int> _clusters = [];

    /// <summary>Null when no continuation of a cluster's history fails.</summary>
    public Counterexample? Find(Execution passed, int seed)
    {
        // Real files are too slow, and the generator knows only the old class of a deployment.
        if (passed.Reference.Machine.IsDurable || subject.CreateUpgraded is not null)
        {
            return null;
        }

        foreach (IGrouping<string, int> field in passed.Losses.GroupBy(static loss => loss.Field, static loss => loss.Position))
        {
            if (4 * field.Count() > passed.Log.Count || (_clusters[field.Key] = _clusters.GetValueOrDefault(field.Key) + 1) > ClustersPerField)
            {
                continue;
            }

            var random = new Random(seed);
            if (Enumerable.Range(0, Continuations).Select(_ => Continue(passed.Log, field.Min(), random)).FirstOrDefault(static end => end is not null) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>The clients of the later requests draw their commands anew.</summary>
    private Counterexample? Continue(IReadOnlyList<LogItem> log, int position, Random random)
    {
        static IEnumerable<Request> RequestsOf(IEnumerable<LogItem> items) => items.Select(static item => item.Request).OfType<Request>();
        using var execution = new Execution(subject);
        try
        {
            log.Take(position).ToList().ForEach(execution.Commit);
            execution.Do(new Step(StepKind.Apply, Member, position));
            execution.Do(new Step(StepKind.Reload, Member));
            foreach (Request later in RequestsOf(log).Except(RequestsOf(log.Take(position))).Take(CommandsPerContinuation))
            {
                var request = new Request(later.Number, later.Client, random.Next(), later.Now);
                request.Command = execution.Generate(Member, request);
                if (request.Command is not null)
                {
                    var next = new LogPosition(execution.Log.Count + 1, log[^1].Position.Term);
                    execution.Commit(new LogItem(next, EntryKind.Command, subject.Encode(execution.Reference.Machine, request.Command, request, attempt: 0), request));
                    execution.Do(new Step(StepKind.Apply, Member, next.Index));
                }
            }

            execution.CheckAllStates();
            return null;
        }
        catch (Violation violation)
        {
            return new Counterexample(execution.Script, violation, execution.History.ToLines());
        }
    }
}
