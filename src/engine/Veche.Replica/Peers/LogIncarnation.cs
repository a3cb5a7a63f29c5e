namespace Veche.Replica.Peers;

/// <summary>The number that is made with a log, and lost with it. It is even when a restore has made the log, and never 0.</summary>
internal readonly record struct LogIncarnation(ulong Value)
{
    public bool IsRestored => Value % 2 == 0;

    public static LogIncarnation New(ulong random) => new(random | 1);

    public static LogIncarnation Restored(uint backupTag, uint random) => new(((ulong)backupTag << 32) | (random & ~1u) | 2);
}
