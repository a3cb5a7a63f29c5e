using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>Watchers that are behind read the history, a page with each pump.</summary>
internal sealed partial class WatchStream
{
    /// <summary>A revision whose events take more memory is sent as it is read, where the watcher or the caller allows it.</summary>
    internal const long MaxPartBytes = 2 << 20;

    /// <summary>Takes the place of <see cref="MaxPartBytes"/> while memory is short.</summary>
    private const long MinPartBytes = 128 << 10;

    /// <summary>
    /// A revision of which fragments have been sent, and where it goes on. Clients join fragments without looking at their watch, so nothing else is sent until
    /// the last one, not even that watch's cancellation. Only for the thread that pumps.
    /// </summary>
    private (Watcher Watcher, Revision Next)? _unfinished;

    /// <summary>The caller reads each <see cref="RevisionMessage"/> whole, so the limit of a response holds for it. Default false.</summary>
    internal bool ReadsMessagesWhole { get; set; }

    /// <summary>For a caller that releases them after it has encoded the responses of a pump. Default: none.</summary>
    internal PageBuffers? Buffers { get; set; }

    /// <param name="watcher">The watcher to serve.</param>
    /// <param name="from">Its next change.</param>
    /// <param name="through">The last revision to read.</param>
    /// <param name="into">Gets its responses.</param>
    /// <param name="takesMessage">The caller can send a message that is made piece by piece.</param>
    /// <returns>Such a message, or null.</returns>
    private RevisionMessage? ReadUp(Watcher watcher, Revision from, long through, List<WatchResponse> into, bool takesMessage)
    {
        long maxBytes = _hub.History.MaxRevisionBytes;
        long partBytes = Math.Clamp(MaxPumpBytes, MinPartBytes, MaxPartBytes);
        var page = new EventPage(watcher, HistoryEventsPerPump, watcher.WantsFragments || takesMessage ? Math.Min(partBytes, maxBytes) : maxBytes)
        {
            MaxBytes = MaxPumpBytes,
            Buffers = Buffers,
        };
        Revision? reached;
        try
        {
            Revision next = from.Main <= through ? _hub.History.Fill(page, watcher, from, through) : from;
            if (page.Bytes > MaxPumpBytes)
            {
                NeededBytes = Math.Max(NeededBytes, page.Bytes);
                return null;
            }

            PumpedBytes += page.Bytes;
            if (page.IsPartial && !watcher.WantsFragments && takesMessage
                && _hub.History.OpenRevision(watcher, next.Main, ReadsMessagesWhole ? maxBytes : long.MaxValue) is { } message)
            {
                lock (_hub.Lock)
                {
                    watcher.WasTold = true;
                    Advance(watcher, next.Main + 1);
                    return message;
                }
            }

            reached = next;
        }
        catch (StoreException exception) when (exception.Error == StoreErrors.Compacted)
        {
            reached = null;
        }

        Respond(watcher, page, reached, into);
        return null;
    }

    /// <summary>Hands out a page that has reached a place in the history; null when that was compacted.</summary>
    private void Respond(Watcher watcher, EventPage page, Revision? reached, List<WatchResponse> into)
    {
        bool isContinued = _unfinished is not null;
        _unfinished = null;
        lock (_hub.Lock)
        {
            if (_closed || (watcher.IsCanceled && !isContinued))
            {
                return;
            }

            if (reached is not { } next)
            {
                End(watcher, _hub.History.CompactRevision, string.Empty, into);
                return;
            }

            if (page.IsPartial && !watcher.WantsFragments)
            {
                // As after a compaction, which every client answers with a new list.
                string reason = FormattableString.Invariant($"veche: the events of revision {next.Main} are too large for one response; ")
                    + "read the keys again, or watch with fragments";
                End(watcher, next.Main + 1, reason, into);
                return;
            }

            if (page.Events.Count > 0 || isContinued)
            {
                watcher.WasTold = true;
                long revision = page.IsPartial ? next.Main : next.Main - 1;
                into.Add(new WatchResponse { Header = Header(revision), WatchId = watcher.Id, Fragment = page.IsPartial, Events = { page.Events } });
            }

            if (page.IsPartial)
            {
                _unfinished = (watcher, next);
            }
            else
            {
                Advance(watcher, next.Main);
            }
        }

        if (watcher.WantsFragments)
        {
            Fragments.Split(into, _maxResponseBytes, id => id == watcher.Id);
        }
    }

    private void Advance(Watcher watcher, long nextRevision)
    {
        if (watcher.IsCanceled)
        {
            return;
        }

        watcher.NextRevision = Math.Max(watcher.NextRevision, nextRevision);
        _behind.Remove(watcher.BehindNode);
        if (watcher.NextRevision > _hub.Published)
        {
            _hub.AddSynced(watcher);
        }
        else
        {
            // To the end of the line: one that is far behind must not keep the others waiting.
            _behind.AddLast(watcher.BehindNode);
        }
    }

    private void End(Watcher watcher, long compactRevision, string reason, List<WatchResponse> into)
    {
        if (!watcher.IsCanceled)
        {
            Remove(watcher);
        }

        into.Add(new WatchResponse { Header = Header(0), WatchId = watcher.Id, Canceled = true, CompactRevision = compactRevision, CancelReason = reason });
    }
}
