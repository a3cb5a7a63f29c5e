namespace Veche.Embedding;

/// <summary>The leadership for which the calling code runs. It flows from a leader's job into all tasks and threads that the job starts.</summary>
internal static class JobScope
{
    private static readonly AsyncLocal<Job?> Current = new();

    /// <summary>Lasts until the calling asynchronous method returns.</summary>
    public static void Enter(object replica, Leadership leadership) => Current.Value = new Job(replica, leadership);

    /// <summary>Null outside the jobs of this replica.</summary>
    public static Leadership? Of(object replica) => Current.Value is { } job && job.Replica == replica ? job.Leadership : null;

    private sealed record Job(object Replica, Leadership Leadership);
}
