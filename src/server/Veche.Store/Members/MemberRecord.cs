using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Store.Members;

/// <summary>What one log entry says about the members.</summary>
/// <param name="Index">The entry's index.</param>
/// <param name="Configuration">The configuration that it brings; null for a command.</param>
/// <param name="Change">The members that it describes or removes.</param>
internal sealed record MemberRecord(long Index, Configuration? Configuration, MembershipChange Change)
{
    /// <summary>Null for an entry that is not about members, or that the store would not understand either.</summary>
    public static MemberRecord? Of(in Entry entry)
    {
        if (entry.Kind == EntryKind.Configuration)
        {
            return ConfigurationEntry.TryDecode(entry.Data, out Configuration? configuration, out ReadOnlyMemory<byte> context)
                ? new MemberRecord(entry.Index, configuration, TryParse(MembershipChange.Parser, context) ?? new MembershipChange())
                : null;
        }

        if (entry.Kind != EntryKind.Command
            || !CommandHeader.TryRead(entry.Data, out _, out _, out ReadOnlyMemory<byte> bytes)
            || !WitnessCommands.Include(bytes.Span)
            || TryParse(Command.Parser, bytes) is not { } command)
        {
            return null;
        }

        MemberAttributes member = command.Member ?? new MemberAttributes { Id = command.MemberUpdate.Id, PeerUrls = { command.MemberUpdate.PeerUrls } };
        return new MemberRecord(entry.Index, null, new MembershipChange { Added = { member } });
    }

    private static T? TryParse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
