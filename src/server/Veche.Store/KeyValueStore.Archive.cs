using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Archive;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Images;

namespace Veche.Store;

/// <summary>The store as the replay of an archive sees it.</summary>
internal sealed partial class KeyValueStore : IReplayedState
{
    ReadOnlySpan<byte> IReplayedState.Magic => ImageFormat.Magic;

    bool IReplayedState.IsCopying => Standby.Role == ClusterRole.Copying;

    /// <summary>The tag of <see cref="Command.Standby"/>. Most commands lack these bytes, and need not be parsed twice.</summary>
    private static ReadOnlySpan<byte> StandbyTag => [0x92, 0x06];

    bool IReplayedState.IsOfStandby(in Entry entry)
    {
        try
        {
            return entry.Kind == EntryKind.Command
                && CommandHeader.TryRead(entry.Data, out _, out _, out ReadOnlyMemory<byte> command)
                && command.Span.IndexOf(StandbyTag) >= 0
                && Command.Parser.ParseFrom(command.Span).Standby is not null;
        }
        catch (InvalidProtocolBufferException)
        {
            // Apply refuses it too.
            return false;
        }
    }

    void IReplayedState.ApplyThrough(ApplyBatch batch, long revision)
    {
        StopsAtRevision = revision;
        Apply(batch);
        StopsAtRevision = long.MaxValue;
    }
}
