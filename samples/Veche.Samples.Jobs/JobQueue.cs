using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Samples.Jobs;

/// <summary>Jobs that workers take, each for a minute. A job that is not finished by then goes to another worker.</summary>
public sealed class JobQueue : ImmutableStateMachine<Backlog>
{
    private static readonly TimeSpan TimeToFinish = TimeSpan.FromMinutes(1);

    public JobQueue()
        : base(new Backlog(LastId: 0, Jobs: []), Formats.Default)
    {
        Handle<AddJob, Job>("add", Add);
        Handle<TakeJob, Job?>("take", Take);
        Handle<FinishJob, bool>("finish", Finish);
        Handle<ReleaseOverdue, int>("release", Release);
    }

    public override bool IsolatesFailures => true;

    /// <summary>An earlier version of this service proposed plain bytes, which may still be in the log.</summary>
    protected override object? Apply(ReadOnlySpan<byte> command) => JsonSerializer.Deserialize(command, Formats.Default.UntypedCommand) switch
    {
        AddJob add => Add(add),
        TakeJob take => Take(take),
        FinishJob finish => Finish(finish),
        _ => null,
    };

    private Job Add(AddJob add)
    {
        var job = new Job(State.LastId + 1, add.Work);
        State = new Backlog(job.Id, State.Jobs.Add(job));
        return job;
    }

    private Job? Take(TakeJob take)
    {
        // The time is that of the command, so it is the same at every member.
        Job? free = State.Jobs.Find(job => job.Worker is null || job.Until <= take.Now);
        return free is null ? null : Replace(free, free with { Worker = take.Worker, Until = take.Now + TimeToFinish });
    }

    private bool Finish(FinishJob finish)
    {
        int position = State.Jobs.FindIndex(job => job.Id == finish.Id && job.Worker == finish.Worker);
        if (position >= 0)
        {
            State = State with { Jobs = State.Jobs.RemoveAt(position) };
        }

        return position >= 0;
    }

    private int Release(ReleaseOverdue release)
    {
        ImmutableList<Job> overdue = State.Jobs.FindAll(job => job.Until <= release.Now);
        overdue.ForEach(job => Replace(job, job with { Worker = null, Until = null }));
        return overdue.Count;
    }

    private Job Replace(Job old, Job job)
    {
        State = State with { Jobs = State.Jobs.Replace(old, job) };
        return job;
    }
}

public sealed record Backlog(long LastId, ImmutableList<Job> Jobs);

public sealed record Job(long Id, string Work, string? Worker = null, DateTimeOffset? Until = null);

public sealed record AddJob(string Work) : ICommand<Job>, IUntypedCommand;

public sealed record TakeJob(string Worker, DateTimeOffset Now) : ICommand<Job?>, IUntypedCommand;

public sealed record FinishJob(long Id, string Worker) : ICommand<bool>, IUntypedCommand;

public sealed record ReleaseOverdue(DateTimeOffset Now) : ICommand<int>;

/// <summary>The format of the earlier version's commands. A new application needs none.</summary>
[JsonDerivedType(typeof(AddJob), "add")]
[JsonDerivedType(typeof(TakeJob), "take")]
[JsonDerivedType(typeof(FinishJob), "finish")]
internal interface IUntypedCommand;

[JsonSerializable(typeof(Backlog))]
[JsonSerializable(typeof(AddJob))]
[JsonSerializable(typeof(TakeJob))]
[JsonSerializable(typeof(FinishJob))]
[JsonSerializable(typeof(ReleaseOverdue))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(IUntypedCommand), TypeInfoPropertyName = "UntypedCommand")]
internal sealed partial class Formats : JsonSerializerContext;
