using System.Net;
using System.Text;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Hosting.Peers;

/// <summary>
/// A peer does not accept this member's id. It may be of another history, so it describes its own: after the handshake's answer, or in a
/// <see cref="MembershipView"/>. Earlier releases neither send nor read that, and later ones may append fields.
/// </summary>
/// <param name="Verdict">Why.</param>
/// <param name="Member">The peer.</param>
/// <param name="Peer">Its address or id, for an operator.</param>
internal sealed record PeerRefusal(PeerVerdict Verdict, MemberId Member, string Peer)
{
    public History Committed { get; private init; } = new(Lineage.Empty, 0);

    public bool IsLeaderless { get; private init; }

    /// <summary>Of the peer's last forced start; 0 for none.</summary>
    public long ForcedTerm { get; private init; }

    public string Summary { get; private init; } = "a state that it does not describe";

    public static byte[] Write(MemberView own, long forcedTerm)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        byte[] lineage = own.Lineage.Write();
        writer.Write((ushort)lineage.Length);
        writer.Write(lineage);
        writer.Write(own.CommitIndex);
        writer.Write(own.Summary);
        writer.Write(own.Leader.IsNone);
        writer.Write(forcedTerm);
        return bytes.ToArray();
    }

    /// <summary>Adds what the peer has written. When that is empty or cut short, nothing is proved of its history.</summary>
    public PeerRefusal WithHistory(ReadOnlyMemory<byte> bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        try
        {
            return this with
            {
                Committed = new History(Lineage.TryRead(reader.ReadBytes(reader.ReadUInt16())) ?? Lineage.Empty, reader.ReadInt64()),
                Summary = reader.ReadString(),
                IsLeaderless = reader.BaseStream.ReadByte() == 1,
                ForcedTerm = reader.BaseStream.Position < bytes.Length ? reader.ReadInt64() : 0,
            };
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return this;
        }
    }

    /// <summary>Reads the peer's history. If this member's is a fork of it, the rest of the connection is its summary.</summary>
    public async Task<PeerRefusal> ExchangeHistoriesAsync(Stream stream, DnsEndPoint address, MemberView? own, CancellationToken cancellationToken)
    {
        PeerRefusal refusal = this;
        try
        {
            refusal = WithHistory(await ClusterQuery.ReadAsync(stream, address, cancellationToken).ConfigureAwait(false));
            if (own is not null && refusal.Committed.IsForkOf(new History(own.Lineage, own.LastIndex)))
            {
                await stream.WriteAsync(Encoding.UTF8.GetBytes(own.Summary), cancellationToken).ConfigureAwait(false);
                await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
            }

            return refusal;
        }
        catch (IOException)
        {
            // An earlier release closes the connection.
            return refusal;
        }
    }

    public bool Supersedes(MemberView own) => Committed.Supersedes(new History(own.Lineage, own.LastIndex), ForcedTerm);

    /// <summary>Shows both sides, and advises neither. Null when the peer has committed every entry of this member.</summary>
    public string? WhyKeep(MemberView own) => Committed.Contains(new History(own.Lineage, own.LastIndex))
        ? null
        : $"{Peer} refuses this member, and may lack writes that this member has, as after a forced start or a restore. Do not delete this member's data. "
            + $"This member has {own.Summary}. The other has {Summary}. To keep this side, stop the other"
            + (Supersedes(own) ? $", {Superseded.WayBack}," : string.Empty)
            + " and start this member again. To keep the other, move this member's directory away, and write back what is missing. See docs/runbooks.md#two-histories.";
}
