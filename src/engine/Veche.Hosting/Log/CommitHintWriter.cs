using Veche.Log;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>Keeps the <see cref="CommitHint"/> recent. Runs on the log's thread.</summary>
internal sealed class CommitHintWriter(OpenedMember storage, HostLog log)
{
    private bool _hasFailed;

    /// <param name="appliedIndex">Committed, and durable in this log.</param>
    public void Write(long appliedIndex)
    {
        if (storage.Log.PositionAt(appliedIndex) is not { } position)
        {
            return;
        }

        try
        {
            CommitHint.Write(storage.Disk, storage.Incarnation.Value, position);
            _hasFailed = false;
        }
        catch (IOException exception)
        {
            if (!_hasFailed)
            {
                log.CommitHintNotWritten(exception.Message);
            }

            _hasFailed = true;
        }
    }
}
