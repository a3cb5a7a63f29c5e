namespace Veche.Replica;

/// <summary>
/// The volume of the state is full, or its disk quota is used up. The call that throws it has changed nothing. The host refuses commands and repeats the
/// call until it succeeds.
/// </summary>
public sealed class StateFullException : IOException
{
    /// <summary>Creates the exception.</summary>
    public StateFullException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    public StateFullException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
