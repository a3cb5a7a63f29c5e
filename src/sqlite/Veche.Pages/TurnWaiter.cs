namespace Veche.Pages;

/// <summary>The part of a writer that has no turn: asks for one, and revokes that of a silent holder.</summary>
internal sealed class TurnWaiter(WriterId self, WriteOptions options, IWriteHost host)
{
    private (long Turn, long Steps, long Term)? _heard;
    private long _heardNs;
    private (PageCommandKind Kind, long Turn, long Steps, long Term)? _sent;
    private long _sentNs;

    /// <summary>This member has the turn, or cannot hear the holder.</summary>
    public void Reset() => (_heard, _sent) = (null, null);

    public void Advance(PageState state, in WriteContext context, bool wantsTurn)
    {
        if (!state.Writers.Contains(self) && state.Writers.Length < PageState.MaxWriters)
        {
            _heard = null;
            if (wantsTurn && IsDue((PageCommandKind.Request, 0, 0, context.Term), context))
            {
                host.Send(PageCommand.Request(self));
            }

            return;
        }

        if (_heard != (state.Turn, state.Steps, context.Term))
        {
            (_heard, _heardNs) = ((state.Turn, state.Steps, context.Term), context.NowNs);
        }

        // A turn of this member is one that it has given up, or that of its last process.
        WriterId holder = state.Writers[0];
        bool isOwn = holder.Member == self.Member;
        long silentNs = context.NowNs - _heardNs;
        if ((isOwn || silentNs >= options.MaxSilenceNs(host.IsConnected(holder.Member)))
            && IsDue((PageCommandKind.Revoke, state.Turn, state.Steps, context.Term), context))
        {
            host.Send(PageCommand.Revoke(state.Turn, state.Steps, context.Term));
            if (!isOwn)
            {
                host.Warn($"member {holder.Member.Value} has the write turn and has been silent for {silentNs / 1_000_000} ms; revoking its turn");
            }
        }
    }

    private bool IsDue((PageCommandKind, long, long, long) command, in WriteContext context)
    {
        if (_sent == command && context.PaceNs - _sentNs < options.ResendNs)
        {
            return false;
        }

        (_sent, _sentNs) = (command, context.PaceNs);
        return true;
    }
}
