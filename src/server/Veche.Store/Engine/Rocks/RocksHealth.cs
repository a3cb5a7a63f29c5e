using Veche.Replica;

namespace Veche.Store.Engine.Rocks;

/// <summary>Tells damage and a lack of space from everything else that can fail.</summary>
internal sealed unsafe class RocksHealth
{
    /// <summary>How RocksDB names the calls that read a file (<c>env/io_posix.cc</c>, <c>env/fs_posix.cc</c>).</summary>
    private static readonly string[] Reads =
        ["pread", "read", "prefetching", "fseek", "open a file for random read", "opening a file for sequentially", "opendir", "stat ", "fstat a file"];

    /// <summary>Told of damage, from any thread.</summary>
    public Action<string>? Damaged { get; set; }

    /// <summary>
    /// True when a message of RocksDB says that its files are not what was written: a checksum is wrong, a file is missing, or the disk cannot read it. A
    /// write or a sync that fails is no damage: what was durable is intact, and the log has the rest. Shared storage can fail all members' syncs at once, and
    /// none would be left to take a state from.
    /// </summary>
    public static bool IsDamage(string message) =>
        message.StartsWith("Corruption", StringComparison.Ordinal)
        || (message.StartsWith("IO error", StringComparison.Ordinal) && message.Contains("No such file", StringComparison.Ordinal))
        || (message.Contains("Input/output error", StringComparison.Ordinal)
            && Array.Exists(Reads, read => message.StartsWith("IO error: While " + read, StringComparison.OrdinalIgnoreCase)));

    /// <param name="what">What was tried; begins the message.</param>
    /// <param name="error">What came of it.</param>
    /// <exception cref="StateDamagedException">The files are damaged; whoever is to know has been told.</exception>
    /// <exception cref="StateFullException">There is no space.</exception>
    /// <exception cref="IOException">It failed for another reason.</exception>
    public void ThrowIfAny(string what, byte* error)
    {
        if (RocksError.Take(error) is { } message)
        {
            throw ErrorOf(what, message);
        }
    }

    /// <summary>The exception that <see cref="ThrowIfAny"/> throws for a message of RocksDB. Damage is reported here.</summary>
    public IOException ErrorOf(string what, string message)
    {
        string text = $"{what} failed: {message}";
        if (!IsDamage(message))
        {
            return OutOfSpace.IsNamedIn(message) ? new StateFullException(text) : new IOException(text);
        }

        Damaged?.Invoke(text);
        return new StateDamagedException(text);
    }
}
