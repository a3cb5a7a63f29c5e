using Veche.Raft;

namespace Veche.Replica;

/// <summary>What a process that is about to be added tells the leader. On the wire: <paramref name="HasHistory"/> (1 byte), then a configuration entry.</summary>
/// <param name="HasHistory">It holds entries as a voter, or knows the leader's id with another log.</param>
/// <param name="Configuration">Its configuration; empty when it waits to be added.</param>
internal sealed record Newcomer(bool HasHistory, Configuration Configuration)
{
    /// <exception cref="IOException">The bytes are no such answer.</exception>
    public static Newcomer Read(ReadOnlyMemory<byte> bytes) =>
        !bytes.IsEmpty && ConfigurationEntry.TryDecode(bytes[1..], out Configuration? configuration, out _)
            ? new Newcomer(bytes.Span[0] != 0, configuration)
            : throw new IOException("its answer cannot be read");

    public byte[] Write() => [HasHistory ? (byte)1 : (byte)0, .. ConfigurationEntry.Encode(Configuration).Span];

    /// <summary>
    /// True when it has a history, or can begin one without the cluster. Raft takes entries of one index and term for equal, and every cluster's first leader
    /// has the same term. So it would keep its own entries in place of the cluster's.
    /// </summary>
    public bool IsOfAnotherCluster(Configuration cluster) => HasHistory || Configuration.HasElectionQuorum(member => !cluster.Contains(member));
}
