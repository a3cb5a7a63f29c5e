namespace Veche.Hosting;

/// <summary>A member cannot start with the given options. The message gives the cause and the remedy in one line.</summary>
public sealed class HostStartException : Exception
{
    /// <summary>Creates the exception.</summary>
    public HostStartException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
