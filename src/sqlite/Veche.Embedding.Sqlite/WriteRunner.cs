using Veche.Hosting;
using Veche.Pages;
using Veche.Raft;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Runs the <see cref="WriteDriver"/> under a lock, on the callers' threads, the thread that applies, and a thread of its own for deadlines. It never needs
/// the thread pool, whose threads may all be waiting for it.
/// </summary>
internal sealed class WriteRunner : IWriteHost, IDisposable
{
    private const int BusyTickMs = 10;
    private const int IdleTickMs = 250;

    /// <summary>The driver reads outcomes from the state, and sends again what does not arrive there.</summary>
    private static readonly ProposalTerms Unawaited = new() { AwaitsResult = false };

    private readonly DatabaseMember _member;
    private readonly Func<bool> _hasCaughtUp;
    private readonly Lock _lock = new();
    private readonly WriteDriver _driver;
    private readonly SemaphoreSlim _wake = new(0);
    private readonly Thread _ticker;
    private (ReadOnlyMemory<byte> Command, long? OnlyInTerm) _outgoing;
    private string? _warning;
    private bool _isResting;
    private int _blockedThreads;

    public WriteRunner(DatabaseMember member, Func<bool> hasCaughtUp)
    {
        (_member, _hasCaughtUp) = (member, hasCaughtUp);
        var options = new WriteOptions(Host.Options.ElectionTimeoutMs * 1_000_000L, (long)member.Options.WaitTimeout.TotalNanoseconds)
        {
            MaxPagesPerStep = Math.Clamp(Host.Options.MaxCommandBytes / (2 * Page.Bytes), 1, 256),
            LingerNs = Host.Options.ProposalLingerMs * 1_000_000L,
        };
        _driver = new WriteDriver(member.Store, new WriterId(Host.Id, Random.Shared.NextInt64()), options, this);
        _ticker = new Thread(Tick) { Name = "veche-sqlite", IsBackground = true };
        _ticker.UnsafeStart();
    }

    private ReplicaHost Host => _member.Host;

    /// <inheritdoc cref="WriteDriver.Blockage"/>
    public string? Blockage => _driver.Blockage;

    /// <summary>How many transactions wait for the turn at this member.</summary>
    public int Waiting => _driver.Waiting;

    public Ticket Enter(Ticket ticket)
    {
        Run(() => _driver.Enter(ticket, Host.Clock.NowNs));
        return ticket;
    }

    /// <inheritdoc cref="WriteDriver.KeepsTurn"/>
    public void KeepTurn(bool keeps) => Run(() => _driver.KeepsTurn = keeps);

    /// <summary>Waits for the answer on the caller's thread.</summary>
    public void Block(Ticket ticket)
    {
        Interlocked.Increment(ref _blockedThreads);
        try
        {
            ticket.Answered.Wait();
        }
        finally
        {
            Interlocked.Decrement(ref _blockedThreads);
        }
    }

    public void Commit(Ticket ticket, bool isExclusive) => Run(() => _driver.Commit(ticket, isExclusive, Host.Clock.NowNs));

    public void RollBack(Ticket ticket) => Run(() => _driver.RollBack(ticket, Host.Clock.NowNs));

    public void Leave(Ticket ticket) => Run(() => _driver.Leave(ticket));

    public void FailAll(string reason) => Run(() => _driver.FailAll(reason));

    public void Advance() => Run(null);

    /// <summary>Called after the host has stopped.</summary>
    public void Dispose()
    {
        _wake.Release();
        _ticker.Join();
    }

    void IWriteHost.Send(ReadOnlyMemory<byte> command, long? onlyInTerm) => _outgoing = (command, onlyInTerm);

    bool IWriteHost.IsConnected(MemberId member) => Host.IsConnected(member);

    void IWriteHost.Warn(string message) => _warning = message;

    private void Tick()
    {
        while (_member.End is null)
        {
            bool rests;
            lock (_lock)
            {
                rests = _isResting = _driver.IsIdle;
            }

            _wake.Wait(rests ? IdleTickMs : BusyTickMs);
            Advance();
        }

        Advance();
    }

    private void Run(Action? call)
    {
        (ReadOnlyMemory<byte> Command, long? OnlyInTerm) outgoing;
        string? warning;
        Ticket? admitted;
        lock (_lock)
        {
            call?.Invoke();

            // A member that is still replaying its log would get the turn, and hold the others up.
            MemberStatus status = Host.Status;
            bool canServe = !status.Leader.IsNone && _hasCaughtUp() && _member.Obstacle is null;
            _driver.Advance(new WriteContext(Host.Clock.NowNs, MonotonicClock.Read(), status.Term, canServe));
            if (_member.End is { } end)
            {
                _driver.FailAll(end);
            }

            if (_isResting && !_driver.IsIdle)
            {
                _isResting = false;
                _wake.Release();
            }

            (outgoing, warning, _outgoing, _warning) = (_outgoing, _warning, default, null);
            admitted = (Ticket?)_driver.Admitted;
        }

        // Callers that block may take every thread of the pool. One that awaits would then keep the turn without running.
        if (Volatile.Read(ref _blockedThreads) > 0)
        {
            admitted?.ResumeWithoutPool();
        }

        if (warning is not null)
        {
            _member.Log.WriterIsSlow(warning);
        }

        // Other refusals pass, and the driver sends the command again.
        ProposalTerms terms = outgoing.OnlyInTerm is null ? Unawaited : Unawaited with { OnlyInTerm = outgoing.OnlyInTerm };
        if (!outgoing.Command.IsEmpty && Host.ProposeAsync(outgoing.Command, terms) is { IsFaulted: true } refused
            && refused.AsTask().Exception!.InnerException is RefusedException { Reason: RefusalReason.NoSpace or RefusalReason.TooLarge } lasting)
        {
            FailAll(lasting.Message);
        }
    }
}
