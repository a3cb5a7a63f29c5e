namespace Veche.Replica;

/// <summary>
/// The volume of the state is full, or its disk quota is used up. The call that throws it has changed nothing. The host refuses commands and repeats the
/// call until it succeeds.
/// </summary>
public sealed class StateFullException : IOException
{
    /// <summary>Says what could not be written.</summary>
    public StateFullException(string message)
        : base(message)
    {
    }

    /// <summary>Says what could not be written, and keeps the error of the write.</summary>
    public StateFullException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
