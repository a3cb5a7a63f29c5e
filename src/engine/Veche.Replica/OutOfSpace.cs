using Veche.Log;

namespace Veche.Replica;

/// <summary>Tells a full volume or a used-up disk quota from other failures of a write.</summary>
internal static class OutOfSpace
{
    /// <summary>True when the exception, or one inside it, says that a write found no space.</summary>
    public static bool IsCauseOf(Exception exception)
    {
        for (Exception? cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (cause is StateFullException or LogFullException || Volume.IsFull(cause) || (cause is IOException && IsNamedIn(cause.Message)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>RocksDB reports no error numbers, only the C library's text for them.</summary>
    internal static bool IsNamedIn(string message) =>
        message.Contains("No space left on device", StringComparison.Ordinal) || message.Contains("quota exceeded", StringComparison.OrdinalIgnoreCase);
}
