using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Standby;

namespace Veche.Server.Standby.Etcd;

/// <summary>
/// Joins the responses of a watch of all keys into whole revisions. A fragment may end anywhere; any other response ends with a revision.
/// The watch starts at the standby's own revision, not after it: etcd before 3.4.34 and 3.5.16 drops the deletions of the compacted revision, and would
/// send what is left of it without an error.
/// </summary>
/// <param name="after">The standby's revision.</param>
internal sealed class RevisionBuffer(long after)
{
    private readonly Queue<(RevisionChange Change, int Bytes)> _whole = new();
    private RevisionChange _open = new();

    /// <summary>The revisions up to this one have been dropped.</summary>
    public long After { get; private set; } = after;

    /// <summary>The last whole revision.</summary>
    public long Last => After + _whole.Count;

    /// <summary>Size of the whole revisions.</summary>
    public long Bytes { get; private set; }

    /// <summary>Of the revision <see cref="After"/>; 0 until it has come.</summary>
    public ulong FingerprintOfAfter { get; private set; }

    /// <summary>etcd no longer has the revision after <see cref="Last"/>.</summary>
    public bool HasGap { get; private set; }

    public void Add(WatchResponse response)
    {
        foreach (Event told in response.Events)
        {
            if (_open.Events.Count > 0 && _open.Events[0].Kv.ModRevision != told.Kv.ModRevision)
            {
                Close();
            }

            _open.Events.Add(told);
        }

        if (!response.Fragment && response.Events.Count > 0)
        {
            Close();
        }

        HasGap |= response.CompactRevision != 0;
    }

    /// <summary>The next revisions, up to the one that exceeds the size. They stay here until the standby has applied them.</summary>
    public IEnumerable<RevisionChange> Peek(long maxBytes)
    {
        foreach ((RevisionChange change, int bytes) in _whole)
        {
            yield return change;
            if ((maxBytes -= bytes) <= 0)
            {
                yield break;
            }
        }
    }

    /// <summary>Drops what the standby has applied. False when its revision is not among these, so that it needs another watch.</summary>
    public bool TryAdvance(long revision)
    {
        if (revision < After || revision > Last)
        {
            return false;
        }

        while (After < revision)
        {
            (RevisionChange change, int bytes) = _whole.Dequeue();
            Bytes -= bytes;
            FingerprintOfAfter = ++After == revision ? Fingerprint.Of(change.Events) : 0;
        }

        return true;
    }

    private void Close()
    {
        (RevisionChange change, _open) = (_open, new RevisionChange());
        long revision = change.Events[0].Kv.ModRevision;
        if (revision == After && _whole.Count == 0)
        {
            FingerprintOfAfter = Fingerprint.Of(change.Events);
            return;
        }

        HasGap |= revision != Last + 1;
        if (!HasGap)
        {
            int bytes = change.CalculateSize();
            _whole.Enqueue((change, bytes));
            Bytes += bytes;
        }
    }
}
