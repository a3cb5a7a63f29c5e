using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Holds new commands back while earlier ones of this member are on their way, as Nagle's algorithm does with packets. Most of a command's cost is that of its
/// round: a sync at each member, and the messages between them. Callers that are answered together would otherwise come back one by one, and split into
/// several rounds. A command that comes alone is not delayed. Commands reach the loop in the order they came, because they are queued under the lock.
/// </summary>
internal sealed class ProposalBatcher : IThreadPoolWorkItem, IDisposable
{
    /// <summary>A batch of this size is worth a round of its own.</summary>
    private const int FullCommands = 256;
    private const int FullBytes = 64 << 10;

    private readonly Lock _lock = new();
    private readonly List<Submission> _held = [];
    private readonly ReplicaLoop _loop;
    private readonly long _lingerNs;
    private readonly Timer _timer;
    private int _heldBytes;
    private long _dueNs;
    private bool _isRoundOpen;
    private bool _isTimerSet;

    public ProposalBatcher(ReplicaLoop loop, int lingerMs)
    {
        _loop = loop;
        _lingerNs = lingerMs * 1_000_000L;
        _timer = new Timer(_ => OnTimer());
    }

    /// <param name="submission">The command.</param>
    /// <param name="mayWait">False sends it at once, with those before it.</param>
    public void Submit(in Submission submission, bool mayWait)
    {
        lock (_lock)
        {
            _held.Add(submission);
            _heldBytes += submission.Data.Length;
            if (mayWait && _isRoundOpen && _held.Count < FullCommands && _heldBytes < FullBytes)
            {
                if (_held.Count == 1)
                {
                    _dueNs = MonotonicClock.Read() + _lingerNs;
                    SetTimer(_lingerNs);
                }

                return;
            }

            QueueHeld();
        }

        _loop.Wake();
    }

    /// <summary>So many callers are about to be answered. Returns true when <see cref="ReleaseBehindCallers"/> must be called afterwards.</summary>
    public bool EndRound(int callers)
    {
        lock (_lock)
        {
            return _isRoundOpen = callers > 1 || _held.Count > 0;
        }
    }

    /// <summary>The pool's global queue is first in, first out, so the callers that were just answered get to propose again before the release.</summary>
    public void ReleaseBehindCallers() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        lock (_lock)
        {
            if (_held.Count == 0)
            {
                _isRoundOpen = false;
                return;
            }

            QueueHeld();
        }

        _loop.Wake();
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Bounds the delay when a round is slow or lost.</summary>
    private void OnTimer()
    {
        lock (_lock)
        {
            _isTimerSet = false;
            if (_held.Count == 0)
            {
                return;
            }

            if (_dueNs - MonotonicClock.Read() is > 0 and long leftNs)
            {
                SetTimer(leftNs);
                return;
            }

            QueueHeld();
        }

        _loop.Wake();
    }

    /// <summary>A timer that is set already rings earlier, and is left alone: setting it wakes a thread.</summary>
    private void SetTimer(long inNs)
    {
        if (!_isTimerSet)
        {
            _isTimerSet = true;
            _timer.Change((inNs + 999_999) / 1_000_000, Timeout.Infinite);
        }
    }

    private void QueueHeld()
    {
        _loop.Queue(_held);
        _held.Clear();
        _heldBytes = 0;
        _isRoundOpen = true;
    }
}
