namespace Veche.Replica;

/// <summary>Serializes commands and results. Called from any thread. Commands stay in the log, so later versions must still read them.</summary>
public interface ICommandSerializer
{
    /// <summary>Throws when the type is not supported. Called for each command and result type when its handler is registered.</summary>
    void Require<T>();

    /// <summary>Serializes a value into a new array.</summary>
    byte[] Serialize<T>(T value);

    /// <summary>Reads what <see cref="Serialize"/> wrote.</summary>
    T Deserialize<T>(ReadOnlySpan<byte> bytes);
}
