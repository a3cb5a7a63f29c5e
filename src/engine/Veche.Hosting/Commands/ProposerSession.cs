using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Numbers the requests of one session, and tracks the lowest that is still open, so that members keep only the results from there on.</summary>
internal sealed class ProposerSession(Guid id)
{
    private readonly Lock _lock = new();
    private readonly HashSet<long> _endedEarly = [];
    private long _next;
    private long _completedBelow;

    public RequestId Begin()
    {
        lock (_lock)
        {
            return new RequestId(id, _next++, _completedBelow);
        }
    }

    /// <summary>The request will not be retried.</summary>
    public void End(long sequence)
    {
        lock (_lock)
        {
            _endedEarly.Add(sequence);
            while (_endedEarly.Remove(_completedBelow))
            {
                _completedBelow++;
            }
        }
    }
}
