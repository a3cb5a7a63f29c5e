using Veche.Embedding.Testing;
using Veche.Replica;

namespace Veche.Samples.Jobs;

/// <summary>The state machine of the job-queue sample, in the simulator.</summary>
[Trait("Category", "Slow")]
public sealed class JobQueueTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(30, Traits = ["Category", "Slow"])]
    public void No_job_is_lost_added_twice_or_held_by_two_workers(int seeds)
    {
        SimulationSummary summary = Simulator.For(static () => new JobQueue())
            .Commands(NextCommand)
            .Invariant("every job is queued or finished, once", static (queue, history) => Results<AddJob, Job>(history).Select(static add => add.Result.Id)
                .SequenceEqual(Results<FinishJob, bool>(history).Where(static finish => finish.Result).Select(static finish => finish.Command.Id)
                    .Concat(queue.State.Jobs.Select(static job => job.Id)).Order()))
            .Invariant("a job is taken again only when its time is up", static (_, history) =>
                history is not [.., { Command: TakeJob, Result: Job taken }] || IsFree(taken.Id, [.. history.SkipLast(1)], history[^1]))
            .Run(seeds);

        Assert.True(summary.Duplicates > 0);
        Assert.Empty(summary.UnsavedFields);
    }

    private static ICommand NextCommand(SimulatedClient<JobQueue> client) => client.Random.Next(7) switch
    {
        0 or 1 => new AddJob($"job {client.CommandNumber}"),
        2 or 3 => new TakeJob($"worker {client.Id}", client.Now),
        4 => new ReleaseOverdue(client.Now),
        _ => new FinishJob(client.State.State.Jobs.Find(job => job.Worker == $"worker {client.Id}")?.Id ?? 1, $"worker {client.Id}"),
    };

    /// <summary>No worker has had the job, or this take or an earlier release carries a time at which the last worker's minute was over.</summary>
    private static bool IsFree(long id, AppliedCommand[] before, AppliedCommand take)
    {
        int last = Array.FindLastIndex(before, applied => applied is { Command: TakeJob, Result: Job job } && job.Id == id);
        return last < 0 || before[last..].Append(take).Any(later =>
            (later == take ? ((TakeJob)take.Command).Now : (later.Command as ReleaseOverdue)?.Now) >= ((Job)before[last].Result!).Until);
    }

    private static IEnumerable<(TCommand Command, TResult Result)> Results<TCommand, TResult>(IReadOnlyList<AppliedCommand> history) =>
        history.Where(static applied => applied.Command is TCommand).Select(static applied => ((TCommand)applied.Command, (TResult)applied.Result!));
}
