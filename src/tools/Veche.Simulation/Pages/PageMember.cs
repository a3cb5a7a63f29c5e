using Veche.Pages;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;
using Veche.Simulation.Archives;
using Veche.Simulation.Members;

namespace Veche.Simulation.Pages;

/// <summary>
/// A member with a <see cref="PageStore"/> on its disk. It runs the <see cref="WriteDriver"/> by events, and delays and repeats its commands.
/// </summary>
internal sealed class PageMember(PageScenario world, MemberHost host) : Application(host), IWriteHost
{
    private const long Millisecond = 1_000_000;

    private PageStore? _store;
    private WriteDriver? _driver;

    public int Commits { get; private set; }

    private FileHistory History => world.History;

    public override IStateMachine OpenState()
    {
        Host.Disk.Files.CreateDirectory("state");
        return _store = new PageStore(Host.Disk.Files.At("state"), minGarbagePages: 2);
    }

    public override MemberSettings Adjust(MemberSettings settings) => settings with { LogIsRead = world.Archive is not null };

    public override void Started()
    {
        _driver = new WriteDriver(_store!, new WriterId(Id, Host.Incarnation), world.Options, this);
        JudgeState();
        Tick();
        if (world.Archive is { } archive && IsRunning)
        {
            new SimulatedArchiver(this, archive).Begin();
        }
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        try
        {
            if (!Host.Survives("page writes", () => _store!.Apply(batch), crashShare: 0.005))
            {
                return false;
            }
        }
        catch (IOException exception) when (exception is not StateDamagedException)
        {
            Host.Fail(exception.Message);
            return false;
        }

        JudgeState(entries[0].Term);
        Host.After(0, Advance);
        return true;
    }

    public override void Installed() => JudgeState();

    public void Write()
    {
        // A member keeps its turn only for a while, and only among faults, so that all can commit in the end.
        _driver!.KeepsTurn = world.HasFaults && Host.Random.Chance(0.05);
        var transaction = new Transaction(this, world)
        {
            MaxHoldNs = Host.Random.Chance(0.5) ? 500 * Millisecond : null,
            MaxLockWaitNs = Host.Random.Chance(0.5) ? 200 * Millisecond : null,
            IsInteractive = Host.Random.Chance(0.5),
            OnlyInTerm = Core.Role == Role.Leader && Host.Random.Chance(0.3) ? Core.Term : null,
        };
        _driver.Enter(transaction, Host.LocalNow);
        Advance();
    }

    /// <summary>The reader keeps its version while others commit.</summary>
    public void Read()
    {
        int minDepth = History.Depth;
        Host.Confirm(() =>
        {
            var view = new FileView(_store!, _store!.Pin());
            Host.After(Host.Random.Exponential(300 * Millisecond), () =>
            {
                History.Confirmed(History.Identify(view), minDepth);
                view.Dispose();
            });
        });
    }

    /// <summary>The host's own saves are never interrupted.</summary>
    public void Flush()
    {
        try
        {
            Host.Survives("checkpoints", _store!.Flush, crashShare: 0.3);
        }
        catch (IOException exception)
        {
            world.Note(Number, $"cannot save its state: {exception.Message}");
        }
    }

    /// <summary>Slices of tidying come between applies, checkpoints and crashes.</summary>
    public void Tidy()
    {
        if (!_store!.NeedsTidying)
        {
            _store.BeginTidying(Host.Random.Pick([Tidying.Move, Tidying.Clear]));
        }

        PageMap before = _store.State.Pages;
        try
        {
            if (Host.Survives("slices of tidying", _store.Tidy, crashShare: 0.02))
            {
                world.Count("pages moved", _store.State.Pages.Except(before).Count());
                JudgeState();
            }
        }
        catch (IOException exception) when (exception is not StateDamagedException)
        {
            Host.Fail(exception.Message);
        }
    }

    public void Send(ReadOnlyMemory<byte> command, long? onlyInTerm)
    {
        if (world.HasFaults && Host.Random.Chance(0.05))
        {
            Host.After(Host.Random.Exponential(500 * Millisecond), () => Host.Propose(command, done: null, onlyInTerm: onlyInTerm));
        }

        if (!world.HasFaults || Host.Random.Chance(0.97))
        {
            Host.Propose(command, done: null, onlyInTerm: onlyInTerm);
        }
    }

    public bool IsConnected(MemberId member) => world.Hosts.Exists(other => other.Id == member && other.HasProcess);

    public void Warn(string message)
    {
        world.Count("turns taken away");
        world.Note(Number, message);
    }

    private void JudgeState(long minTerm = 0)
    {
        using var view = new FileView(_store!, _store!.Pin());
        History.Applied(_store.Damage is { } damage ? throw new StateDamagedException(damage) : History.Identify(view), _store.Applied.Index, minTerm);
        world.Archive?.Applied(_store.Applied.Index);
    }

    private void Tick()
    {
        Advance();
        Host.After(20 * Millisecond, Tick);
    }

    private void Advance() => _driver!.Advance(new WriteContext(Host.LocalNow, Host.LocalNow, Core.Term, CanServe: !Core.Leader.IsNone));

    private sealed class Transaction(PageMember member, PageScenario world) : WriteTicket
    {
        private readonly int _minDepth = world.History.Depth;
        private FileView? _view;
        private bool _hasEnded;
        private bool _commits;
        private int? _seen;
        private int? _written;

        private SimulationRandom Random => member.Host.Random;

        public override void Admit(FileView view)
        {
            _view = view;
            member.Host.After(Random.Exponential(world.HasFaults && Random.Chance(0.02) ? 500 * Millisecond : Millisecond), Run);
        }

        public override void End(WriteFailure? failure)
        {
            _hasEnded = _hasEnded ? throw new ViolationException("a transaction ends twice", $"at {member.Id}") : true;
            world.Count(failure is null ? "operations done" : failure.IsUnknown ? "commits with an unknown outcome" : "transactions that failed");
            world.Count("waits that ended at a lock", failure?.Kind == FailureKind.Locked ? 1 : 0);
            world.Count("transactions of a former leader that failed", failure?.Kind == FailureKind.Fenced ? 1 : 0);
            if (failure is null)
            {
                world.History.Confirmed(_commits ? _written ?? _seen!.Value : _seen!.Value, _minDepth);
                member.Commits += _commits ? 1 : 0;
            }

            if (_written is { } written && (!_commits || failure is { IsUnknown: false }))
            {
                world.History.Failed(written);
            }

            (_seen is null ? null : _view)?.Dispose();
        }

        /// <summary>It does not know when it has lost its turn, as an application would not.</summary>
        private void Run()
        {
            _seen = world.History.Identify(_view!);
            _written = Random.Chance(0.85) ? world.History.Change(_view!, Random) : null;
            if (_written is { } written && OnlyInTerm is { } term)
            {
                world.History.OnlyInTerm(written, term);
            }

            _commits = Random.Chance(0.9);
            world.Count("transactions that spilled", _view!.HasSpilled ? 1 : 0);
            if (_hasEnded && _written is { } late)
            {
                world.History.Failed(late);
            }

            if (_commits)
            {
                member._driver!.Commit(this, isExclusive: Random.Chance(0.1), member.Host.LocalNow);
            }
            else
            {
                member._driver!.RollBack(this, member.Host.LocalNow);
            }

            member.Advance();
            (_hasEnded ? _view : null)?.Dispose();
        }
    }
}
