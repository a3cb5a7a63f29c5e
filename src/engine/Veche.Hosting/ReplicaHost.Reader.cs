using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Log access for an external reader. Entries are retained until the reader has taken them.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>Reads entries that this member has applied, in order. From any thread.</summary>
    /// <param name="first">First index.</param>
    /// <param name="maxBytes">Stop before more bytes than this; one entry is always read.</param>
    /// <param name="into">Receives the entries.</param>
    /// <returns>The number of entries read; 0 when the first one is trimmed or not available yet.</returns>
    internal int ReadLog(long first, long maxBytes, List<Entry> into)
    {
        try
        {
            return _storage.Log.Read(first, Status.AppliedIndex, maxBytes, into);
        }
        catch (LogDamagedException exception)
        {
            _life.Fail(exception);
            return 0;
        }
    }

    /// <summary>As <see cref="ReadLog"/>, with the commands marked that the cluster has skipped.</summary>
    internal int ReadForArchive(long first, long maxBytes, List<Entry> into)
    {
        ReadLog(first, maxBytes, into);
        _failures?.MarkSkipped(into);
        return into.Count;
    }

    /// <summary>Reports that the reader has stored all entries through an index, so they may be trimmed (<see cref="ReplicaHostOptions.LogIsRead"/>).</summary>
    public void LogTaken(long throughIndex) => _loop.Post(new ReplicaInput.LogTaken(throughIndex));

    /// <summary>The state machine needs tidying although nothing was applied: a reader outside has released what it held.</summary>
    internal void WakeTidying() => _state.Wake();

    /// <summary>The size of the log's files in bytes, including entries retained for the reader.</summary>
    public long LogBytes => _storage.Log.SizeBytes;
}
