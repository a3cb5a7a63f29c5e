using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Text;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>
/// The first frame on a message connection: where the sender listens, whom it knows, its election timeout and its feature level. It travels as the reply to
/// call 0, which is never made: the oldest supported build expects it there. After the reply's header come fields of tag (1 byte), length (1) and value.
/// Unknown tags are skipped.
/// </summary>
/// <param name="Addresses">Best first.</param>
internal sealed record Greeting(IReadOnlyList<DnsEndPoint> Addresses)
{
    private const int ReplyHeaderLength = 9;
    private const int FieldHeaderLength = 2;
    private const byte AddressTag = 1;
    private const byte IdentityTag = 2;
    private const byte LevelTag = 3;
    private const byte TimeoutTag = 4;
    private const int MaxAddresses = 4;

    public IReadOnlyList<PeerIdentity> Identities { get; init; } = [];

    public byte FeatureLevel { get; init; } = Veche.Replica.Replica.FeatureLevel;

    public int ElectionTimeoutMs { get; init; }

    /// <summary>Every supported build names its election timeout.</summary>
    public bool IsTooOld => FeatureLevel < Veche.Replica.Replica.OldestFeatureLevel || ElectionTimeoutMs == 0;

    public static InvalidDataException RefusalOf(Raft.MemberId member) => new(
        $"member {member} runs a build of Veche that is too old for this one. Upgrade that member. To leave such a build, stop all members, upgrade them, and start them");

    /// <summary>Reads the body of a <see cref="FrameKind.CallReply"/>; null when it is a real reply.</summary>
    /// <exception cref="InvalidDataException">A field is cut short.</exception>
    public static Greeting? TryRead(ReadOnlySpan<byte> body)
    {
        if (body.Length < ReplyHeaderLength || BinaryPrimitives.ReadInt64LittleEndian(body) != 0)
        {
            return null;
        }

        List<DnsEndPoint> addresses = [];
        List<PeerIdentity> identities = [];
        byte level = 0;
        int timeoutMs = 0;
        for (body = body[ReplyHeaderLength..]; !body.IsEmpty; body = body[(FieldHeaderLength + body[1])..])
        {
            if (body.Length < FieldHeaderLength || body.Length < FieldHeaderLength + body[1])
            {
                throw new InvalidDataException("a field of a greeting is cut short");
            }

            if (body[0] == AddressTag
                && addresses.Count < MaxAddresses
                && PeerAddresses.Parse(Encoding.UTF8.GetString(body.Slice(FieldHeaderLength, body[1]))) is { } address)
            {
                addresses.Add(address);
            }
            else if (body[0] == IdentityTag && body[1] >= PeerIdentity.Length && identities.Count < PeerIdentities.MaxCount)
            {
                identities.Add(PeerIdentity.Read(body[FieldHeaderLength..]));
            }
            else if (body[0] == LevelTag && body[1] > 0)
            {
                level = body[FieldHeaderLength];
            }
            else if (body[0] == TimeoutTag && body[1] >= sizeof(int))
            {
                // The range of RaftOptions.ElectionTimeoutMs.
                timeoutMs = Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(body[FieldHeaderLength..]), 10, 600_000);
            }
        }

        return new Greeting(addresses) { Identities = identities, FeatureLevel = level, ElectionTimeoutMs = timeoutMs };
    }

    /// <summary>Writes the whole frame.</summary>
    public void Write(SendBuffer buffer)
    {
        int start = buffer.BeginFrame(FrameKind.CallReply);
        buffer.GetSpan(ReplyHeaderLength)[..ReplyHeaderLength].Clear();
        buffer.Advance(ReplyHeaderLength);
        foreach (string address in Addresses.Select(PeerAddresses.Format).OfType<string>().Take(MaxAddresses))
        {
            Span<byte> field = buffer.GetSpan(FieldHeaderLength + byte.MaxValue);
            field[0] = AddressTag;
            field[1] = (byte)Encoding.UTF8.GetBytes(address, field[FieldHeaderLength..]);
            buffer.Advance(FieldHeaderLength + field[1]);
        }

        foreach (PeerIdentity identity in Identities)
        {
            Span<byte> field = buffer.GetSpan(FieldHeaderLength + PeerIdentity.Length);
            (field[0], field[1]) = (IdentityTag, PeerIdentity.Length);
            identity.Write(field[FieldHeaderLength..]);
            buffer.Advance(FieldHeaderLength + PeerIdentity.Length);
        }

        if (ElectionTimeoutMs > 0)
        {
            buffer.Write<byte>([TimeoutTag, sizeof(int)]);
            BinaryPrimitives.WriteInt32LittleEndian(buffer.GetSpan(sizeof(int)), ElectionTimeoutMs);
            buffer.Advance(sizeof(int));
        }

        buffer.Write<byte>([LevelTag, 1, FeatureLevel]);
        buffer.EndFrame(start);
    }
}
