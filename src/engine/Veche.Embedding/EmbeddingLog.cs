using Microsoft.Extensions.Logging;

namespace Veche.Embedding;

/// <summary>Log messages about the application's own code, with stable event ids.</summary>
internal static partial class EmbeddingLog
{
    [LoggerMessage(EventId = 760, Level = LogLevel.Error, Message = "a callback of the leadership token threw")]
    public static partial void LeadershipCallbackFailed(this ILogger logger, Exception exception);

    [LoggerMessage(EventId = 761, Level = LogLevel.Error, Message = "the leader's job failed in term {Term}; it restarts in {Delay} while this member leads")]
    public static partial void LeaderJobFailed(this ILogger logger, long term, TimeSpan delay, Exception exception);

    [LoggerMessage(
        EventId = 770,
        Level = LogLevel.Warning,
        Message = "the leader's job cannot start in term {Term} until its run of term {Earlier} has returned; a job must return when its token is cancelled")]
    public static partial void LeaderJobWaits(this ILogger logger, long term, long earlier);
}
