namespace Veche.Replica.Failures;

/// <summary>Exceptions that tell of a machine or a deployment. Even when every member has one, it says nothing about the command.</summary>
internal static class LocalFailures
{
    public static bool Include(Exception? exception) => exception switch
    {
        null or EndOfStreamException => false,
        OutOfMemoryException or InsufficientExecutionStackException or IOException or UnauthorizedAccessException or TimeoutException => true,
        OperationCanceledException or System.ComponentModel.Win32Exception => true,
        TypeLoadException or TypeInitializationException or MissingMemberException or BadImageFormatException => true,
        AggregateException several => several.InnerExceptions.Any(Include),
        _ => Include(exception.InnerException),
    };
}
