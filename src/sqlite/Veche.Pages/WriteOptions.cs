using Veche.Raft;

namespace Veche.Pages;

/// <summary>The times and sizes of a <see cref="WriteDriver"/>. Safety depends on none of them.</summary>
/// <param name="ElectionTimeoutNs">The member's.</param>
/// <param name="WaitNs">How long a transaction and a step wait for a majority.</param>
internal sealed record WriteOptions(long ElectionTimeoutNs, long WaitNs)
{
    /// <summary>How long a holder goes on admitting its own transactions while another member waits.</summary>
    public long QuantumNs { get; init; } = 20_000_000;

    /// <summary>How long a step waits for the transactions that are queued at this member, so that they share its round.</summary>
    public long LingerNs { get; init; } = 5_000_000;

    public int MaxPagesPerStep { get; init; } = 256;

    /// <summary>Of one transaction, and of the group that waits to be sent.</summary>
    public int MaxPagesInMemory { get; init; } = 1024;

    public int MaxWaiting { get; init; } = 100_000;

    /// <summary>A transaction that keeps others waiting for so long is reported.</summary>
    public long LongBlockNs { get; init; } = 10_000_000_000;

    /// <summary>No turn is revoked so soon after a step of it was made, unless a clock has stood still.</summary>
    public long FreshNs => ElectionTimeoutNs / 4;

    public long KeepAliveNs => ElectionTimeoutNs / 8;

    public long ResendNs => ElectionTimeoutNs / 2;

    /// <summary>After this long without a step, a holder loses the turn. One that is still connected may only be busy.</summary>
    public long MaxSilenceNs(bool isConnected) => isConnected ? 3 * ElectionTimeoutNs : ElectionTimeoutNs / 2;
}

/// <summary>What the host knows when it runs the <see cref="WriteDriver"/>.</summary>
/// <param name="NowNs">The member's clock, for deadlines.</param>
/// <param name="PaceNs">The clock for resends and the quantum, which goes on when a test stops the other.</param>
/// <param name="Term">Raft's.</param>
/// <param name="CanServe">A leader is known, and the state is trusted.</param>
internal readonly record struct WriteContext(long NowNs, long PaceNs, long Term, bool CanServe);

/// <summary>What a <see cref="WriteDriver"/> needs of its host. No method may call the driver.</summary>
internal interface IWriteHost
{
    /// <summary>Proposes a command. It may be lost, delayed or repeated. With a term, only this member may append it, as the leader of that term.</summary>
    void Send(ReadOnlyMemory<byte> command, long? onlyInTerm = null);

    bool IsConnected(MemberId member);

    /// <summary>For the operator: a writer has kept others waiting too long.</summary>
    void Warn(string message);
}
