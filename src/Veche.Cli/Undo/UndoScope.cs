using Google.Protobuf;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Keys;

namespace Veche.Cli.Undo;

/// <summary>What a plan takes back, and in which cluster.</summary>
/// <param name="Keys">All steps are in this range.</param>
/// <param name="ToRevision">The keys return to it.</param>
/// <param name="ThroughRevision">The last that is taken back.</param>
/// <param name="Planned">The cluster's id, and the revision that the plan has read.</param>
/// <param name="History">The cluster's lineage and commit index; empty for etcd.</param>
internal sealed record UndoScope(KeyRange Keys, long ToRevision, long ThroughRevision, ResponseHeader Planned, DescribeReply History)
{
    public bool IncludesLocks { get; init; }

    public static UndoScope Read(BinaryReader reader)
    {
        ByteString Next() => ByteString.CopyFrom(reader.ReadBytes(reader.ReadInt32()));
        (long to, long through) = (reader.ReadInt64(), reader.ReadInt64());
        return new UndoScope(new KeyRange(Next(), Next()), to, through, ResponseHeader.Parser.ParseFrom(Next()), DescribeReply.Parser.ParseFrom(Next()))
        {
            IncludesLocks = reader.ReadBoolean(),
        };
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(ToRevision);
        writer.Write(ThroughRevision);
        foreach (ByteString part in new[] { Keys.Key, Keys.End, Planned.ToByteString(), History.ToByteString() })
        {
            writer.Write(part.Length);
            writer.Write(part.Span);
        }

        writer.Write(IncludesLocks);
    }
}
