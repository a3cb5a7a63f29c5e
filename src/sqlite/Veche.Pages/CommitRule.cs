using Veche.Replica.Wire;

namespace Veche.Pages;

/// <summary>
/// What a command does to the state. A step names its parent: a turn, and how many steps of it came before. It is applied only on that parent. So
/// transactions are serializable whatever the clocks do, and a step that is sent twice is applied once.
/// </summary>
internal static class CommitRule
{
    /// <summary>A malformed command changes no page.</summary>
    /// <exception cref="NotSupportedException">The command is of a later format. Ignoring it would let the members' files differ.</exception>
    public static PageState Apply(PageState state, ReadOnlySpan<byte> command, long term, SlotFile slots)
    {
        if (!command.StartsWith(PageCommand.Magic))
        {
            return state;
        }

        var reader = new WireReader(command[PageCommand.Magic.Length..]);
        try
        {
            return (reader.Byte(), (PageCommandKind)reader.Byte()) switch
            {
                ( > PageCommand.Format, _) => throw new NotSupportedException("The log has a command of a later version of Veche. Upgrade this member."),
                (_, PageCommandKind.Request) => state.Enqueue(new WriterId(reader.Member(), reader.Int64())),
                (_, PageCommandKind.Step) when IsParent(state, ref reader) => Step(state, ref reader, slots),

                // No holder can be heard during a failover, so silence in an earlier term proves nothing.
                (_, PageCommandKind.Revoke) when IsParent(state, ref reader) && reader.Int64() == term => state.EndTurn(),
                _ => state,
            };
        }
        catch (InvalidDataException)
        {
            return state;
        }
    }

    private static bool IsParent(PageState state, ref WireReader reader) =>
        state.Holder is not null && reader.Int64() == state.Turn && reader.Int64() == state.Steps;

    private static PageState Step(PageState state, ref WireReader reader, SlotFile slots)
    {
        (long version, long length, var effects) = (reader.Int64(), reader.Natural(), (StepEffects)reader.Byte());
        if (length > Page.MaxFileBytes || TryStage(state.Staged, ref reader, slots) is not { } staged)
        {
            // The holder learns from this that its commit has failed.
            return state.EndTurn();
        }

        PageState next = state with { Steps = state.Steps + 1, Staged = staged };
        if (effects.HasFlag(StepEffects.Commit))
        {
            PageMap pages = staged.Truncate(Page.CountFor(length));
            next = next with { Pages = pages, Staged = pages, Length = length };
            next = version == state.Version.Number ? next : next with { Version = new FileVersion(state.Turn, version) };
        }

        next = effects.HasFlag(StepEffects.Release) ? next.EndTurn() : next;
        return effects.HasFlag(StepEffects.Requeue) ? next.Enqueue(state.Writers[0]) : next;
    }

    private static PageMap? TryStage(PageMap staged, ref WireReader reader, SlotFile slots)
    {
        List<(int, PageRef)> changes = [];
        Span<byte> content = stackalloc byte[Page.Bytes];
        try
        {
            while (reader.Remaining > 0)
            {
                int page = reader.Int32();
                if (page is < 0 or >= Page.MaxCount)
                {
                    return null;
                }

                slots.Read(staged[page], content);
                uint checksum = PagePatch.Apply(ref reader, content);
                changes.Add((page, slots.Add(content, checksum)));
            }
        }
        catch (InvalidDataException)
        {
            return null;
        }

        return staged.With(changes);
    }
}
