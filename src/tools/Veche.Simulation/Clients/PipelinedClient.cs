using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Simulation.Members;
using Veche.Store.Sessions;
using Member = Veche.Simulation.Members.Member;

namespace Veche.Simulation.Clients;

/// <summary>
/// A client that has many writes under way in one session, out of order, and repeats each until it is answered. Now and then it repeats what was answered long
/// ago, beyond what a session remembers, puts another request under a number that is taken, has a number settled, or begins anew in another session.
/// It has chance of its own: the rest of a world draws what it drew without it.
/// </summary>
internal sealed class PipelinedClient
{
    /// <summary>A write that is not answered after so many attempts is given up; what became of it is not known.</summary>
    private const int MostAttempts = 6;

    /// <summary>How it is said that a write was done whose answer was too large to be kept.</summary>
    private static readonly string DoneBefore = SessionErrors.AnswerNotKept(0).Message.Split('0')[0];

    private readonly StoreScenario _world;
    private readonly SimulationRandom _random;
    private readonly RequestMaker _maker;
    private readonly int _mostUnderWay;
    private readonly long _pauseNs;
    private readonly long _patienceNs;

    /// <summary>The writes of this session, by their numbers from 1 on.</summary>
    private readonly List<Write> _writes = [];

    /// <summary>Each attempt is an operation of its own: answers to two of them may be under way at once.</summary>
    private readonly Dictionary<Operation, Write> _attempts = new(ReferenceEqualityComparer.Instance);
    private int _underWay;
    private int _sessions;
    private bool _isOpen;

    /// <summary>It has closed a session. One of the requests to open it may still be on its way, and would open it without its past.</summary>
    private bool _hasClosed;

    public PipelinedClient(StoreScenario world, int number)
    {
        _world = world;
        _random = new SimulationRandom(world.Plan.Seed ^ (0x91BE_1100_0000UL + (ulong)number));
        _maker = new RequestMaker(_random, world.Keys, world.Model);
        Number = number;

        // Some have more under way than a session remembers, which they should not.
        _mostUnderWay = _random.Pick([4, 30, SessionLimits.Window, 2 * SessionLimits.Window]);
        int writes = _random.Between(2, 8) * SessionLimits.Window;
        _pauseNs = world.Plan.FaultsMs * 1_000_000L / writes * Math.Min(_mostUnderWay, 60) / 3;
        _patienceNs = Math.Clamp(world.Plan.Workload.TimeoutMs, 200, 2000) * 1_000_000L;
    }

    private sealed class Write(long session, Operation operation, byte[] command)
    {
        public long Session => session;

        public Operation Operation => operation;

        public byte[] Command => command;

        public int Attempts { get; set; }

        public bool IsOver { get; set; }
    }

    public int Number { get; }

    /// <summary>No further operations begin.</summary>
    public bool IsStopped { get; set; }

    private long Session => Number + 1 + (_sessions * 1000L);

    public void Begin() => _world.Later(_random.Below(1_000_000_000L), Step);

    public void OnReply(Operation attempt, Outcome outcome)
    {
        if (!_attempts.Remove(attempt, out Write? write))
        {
            return;
        }

        if (write.IsOver)
        {
            CheckAgain(write.Operation, attempt, outcome);
        }
        else if (outcome == Outcome.Refused && attempt.Decided != Outcome.Refused)
        {
            TakeUndecided(write, attempt);
        }
        else
        {
            write.Operation.TakeAnswer(attempt);
            End(write, outcome);
        }
    }

    /// <summary>This attempt was not begun, or not by who may, or it came too late; one before it may have been done.</summary>
    private void TakeUndecided(Write write, Operation attempt)
    {
        bool hasNoSession = attempt.Refusal == SessionErrors.Unknown.Message || attempt.Refusal == SessionErrors.NotYours.Message;
        if (hasNoSession && write.Session == Session)
        {
            BeginAnew();
        }

        bool isDone = attempt.Refusal!.StartsWith(DoneBefore, StringComparison.Ordinal);
        if (hasNoSession || isDone || attempt.Refusal == SessionErrors.TooOld.Message)
        {
            _world.Count("writes whose session has forgotten them");
            write.Operation.Refusal = attempt.Refusal;
            End(write, write.Attempts == 1 && !isDone ? Outcome.Refused : Outcome.Unknown);
        }
    }

    private void End(Write write, Outcome outcome)
    {
        write.IsOver = true;
        _underWay--;
        if (write.Operation.Kind == OperationKind.OpenSession)
        {
            _isOpen |= write.Session == Session && (outcome == Outcome.Done || write.Operation.Refusal == SessionErrors.Exists.Message);
        }

        _world.History.Ended(write.Operation, outcome);
    }

    /// <summary>Asked again, a write has the answer it had, or none.</summary>
    private void CheckAgain(Operation first, Operation again, Outcome outcome)
    {
        if (outcome != Outcome.Done || first.Outcome == Outcome.Unknown || first.Kind == OperationKind.OpenSession || _hasClosed)
        {
            return;
        }

        _world.Count("writes answered again");
        if (first.Outcome != outcome || first.Revision != again.Revision)
        {
            throw new ViolationException("a write that was repeated in its session has two answers", $"{first}, and then {again}");
        }
    }

    private void Step()
    {
        if (IsStopped)
        {
            return;
        }

        _world.Later(1_000_000 + _random.Exponential(_pauseNs), Step);
        if (!_isOpen)
        {
            if (_underWay == 0)
            {
                Ask(OperationKind.OpenSession);
            }

            return;
        }

        for (int more = _random.Between(1, Math.Min(_mostUnderWay, 60)); more > 0 && _underWay < _mostUnderWay; more--)
        {
            int draw = _random.Below(20);
            Ask(draw < 13 ? OperationKind.Put : draw < 15 ? OperationKind.Delete : draw < 17 ? OperationKind.PutTwo : OperationKind.Transact);
        }

        if (_writes.Count > 0 && _random.Chance(0.5))
        {
            DoWhatIsRare();
        }
    }

    private void DoWhatIsRare()
    {
        // The oldest more often than not.
        Write old = _writes[_random.Chance(0.5) ? _random.Below(Math.Min(20, _writes.Count)) : _random.Below(_writes.Count)];
        long number = old.Operation.SessionSequence;
        Member asked = _random.Pick(_world.Members);
        switch (_random.Below(10))
        {
            case < 5:
                Send(old, old.Command);
                break;
            case 5 when old.IsOver && old.Operation.Outcome == Outcome.Done:
                // Another request under a number that is taken: a mistake in a client, and nothing may come of it.
                Command other = new()
                {
                    Put = new PutRequest { Key = KeyNames.Bytes(0), Value = ValueBytes.Of(1) },
                    SessionId = old.Session,
                    SessionSequence = number,
                    SessionDigest = ByteString.CopyFromUtf8("other")
                };
                Send(old, other.ToByteArray());
                break;
            case 6 when asked is { State: MemberState.Up, IsWitness: false, IsBelieved: true }:
                _world.Count("numbers settled");
                asked.Administer(new Command
                {
                    Session = new SessionCommand
                    {
                        Settle = new SessionCommand.Types.Settle
                        {
                            Id = old.Session,
                            Sequence = _random.Chance(0.2) ? number + _random.Between(1, 200) : number
                        }
                    }
                });
                break;
            case 7 when _random.Chance(0.05) && asked is { State: MemberState.Up, IsWitness: false, IsBelieved: true }:
                asked.Administer(new Command { Session = new SessionCommand { Close = new SessionCommand.Types.Close { Id = old.Session } } });
                _hasClosed = true;
                BeginAnew();
                break;
            case > 7:
                asked.AskOutcome(old.Session, number);
                break;
        }
    }

    /// <summary>What is under way goes on in the old session, if that is still there.</summary>
    private void BeginAnew()
    {
        _isOpen = false;
        _sessions++;
        _writes.Clear();
    }

    private void Ask(OperationKind kind)
    {
        int id = _world.History.Count;
        int key = _random.Below(_world.Keys);
        long value = (id + 1) * 1000L;
        bool isWrite = kind != OperationKind.OpenSession;
        var operation = new Operation
        {
            Id = id,
            Client = Number,
            Kind = kind,
            Member = _random.Below(_world.Members.Count),
            Who = Identity.Root,
            SessionSequence = isWrite ? _writes.Count + 1 : 0,
            Key = isWrite ? key : -1,
            SecondKey = kind == OperationKind.PutTwo ? (key + 1) % _world.Keys : -1,
            Value = value,
            Request = kind != OperationKind.Transact ? null : _random.Chance(0.1) ? _maker.Wide(value) : _maker.Transaction(value, 0, readOnly: false),
            IsSerializable = false,
            CallNs = _world.NowNs,
        };
        Command command = Commands.Of(operation, Session, 0);
        if (isWrite)
        {
            command.SessionId = Session;
            command.SessionSequence = operation.SessionSequence;
            command.SessionDigest = ByteString.CopyFrom(BitConverter.GetBytes(id));
        }

        var write = new Write(Session, operation, command.ToByteArray());
        if (isWrite)
        {
            _writes.Add(write);
        }

        _underWay++;
        _world.History.Began(operation);
        Try(write);
    }

    private void Try(Write write)
    {
        if (IsStopped || write.IsOver)
        {
            return;
        }

        if (write.Attempts == MostAttempts)
        {
            End(write, Outcome.Unknown);
            return;
        }

        Send(write, write.Command);

        // Twice as long each time: who asks anew at the same pace may fill the log of a slow cluster with what it has asked for already.
        _world.Later((_patienceNs << Math.Min(write.Attempts, MostAttempts)) + _random.Exponential(_patienceNs), () => Try(write));
    }

    private void Send(Write write, byte[] command)
    {
        Operation first = write.Operation;
        var attempt = new Operation
        {
            Id = first.Id,
            Client = Number,
            Kind = first.Kind,
            Member = _random.Below(_world.Members.Count),
            Who = Identity.Root,
            SessionSequence = first.SessionSequence,
            Key = first.Key,
            SecondKey = first.SecondKey,
            Value = first.Value,
            IsSerializable = false,
            CallNs = _world.NowNs,
            Retries = write.Attempts++,
            Command = command,
        };
        _attempts.Add(attempt, write);
        _world.Request(attempt);
    }
}
