namespace Veche.Checking.Histories;

/// <summary>A history that cannot be read, and where.</summary>
internal sealed class HistoryFormatException : Exception
{
    /// <summary>An error in a line.</summary>
    /// <param name="line">From 1.</param>
    /// <param name="problem">What is wrong with it.</param>
    public HistoryFormatException(int line, string problem)
        : base($"line {line}: {problem}")
    {
        Line = line;
        Problem = problem;
    }

    /// <summary>The line, from 1.</summary>
    public int Line { get; }

    internal string Problem { get; }

    internal static HistoryFormatException Incomplete(int line) =>
        new(line, "begins an event that is incomplete; add the missing value, bracket or quotation mark, or remove the event");

    internal static HistoryFormatException OtherModel(Operation operation)
    {
        string model = operation.Kind switch
        {
            OperationKind.Read or OperationKind.Write => "register, cas-register or kv",
            OperationKind.CompareAndSet => "cas-register",
            OperationKind.Append => "kv or list-append",
            OperationKind.Transaction => "list-append",
            OperationKind.Add => "set",
            _ => "mutex",
        };
        return new(operation.CallLine, $"has an \"f\" that is not an operation of this model ({operation.Kind}); try the model {model}");
    }
}
