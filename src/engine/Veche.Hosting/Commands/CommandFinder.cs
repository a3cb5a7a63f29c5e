using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Looks a command up in the log, for callers who were not told what became of it. It runs on the caller's thread and keeps nothing.</summary>
internal sealed class CommandFinder(IReplicaHost host, WriteAheadLog wal, Lifetime life)
{
    private const long BytesAtOnce = 1 << 20;

    /// <summary>See <see cref="ReplicaHost.FindCommandAsync"/>.</summary>
    public async Task<CommandSearch> FindAsync(CommandIdentity command, CancellationToken cancellationToken)
    {
        long through = await host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);

        // Read beside the log's own thread, a piece at a time: nobody's write waits for it.
        await Task.Yield();
        List<Entry> entries = [];
        long from = command.AfterIndex + 1;
        for (long next = from; next <= through;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            life.ThrowIfOver();
            entries.Clear();
            long first = Math.Max(next, host.Status.FirstIndex);
            if (first > next)
            {
                // Dropped from the log: what was in there is not known any more.
                from = next = first;
                continue;
            }

            if (wal.Read(next, through, BytesAtOnce, entries) == 0)
            {
                if (host.Status.FirstIndex > next)
                {
                    continue;
                }

                // Applied is durable here, so it can be read, unless it was dropped a moment ago and the status does not say so yet.
                return new CommandSearch(0, next + 1, next);
            }

            foreach (Entry entry in entries)
            {
                if (entry.Kind == EntryKind.Command
                    && CommandHeader.TryRead(entry.Data, out MemberId origin, out long sequence, out _)
                    && origin == command.Origin
                    && sequence == command.Sequence)
                {
                    return new CommandSearch(entry.Index, from, through);
                }
            }

            next = entries[^1].Index + 1;
        }

        return new CommandSearch(0, from, through);
    }
}
