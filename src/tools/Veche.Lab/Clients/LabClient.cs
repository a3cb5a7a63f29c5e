using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;
using Veche.Simulation;

namespace Veche.Lab.Clients;

/// <summary>
/// A client on a server's machine, as client libraries behave: it asks the server beside it first, goes where it is sent, goes on to the next when one
/// is silent, and never repeats a write whose outcome it does not know.
/// </summary>
internal sealed class LabClient(LabWorld world, int number, Site site, Deployment deployment, SimulationRandom random)
{
    private const long Millisecond = 1_000_000;

    /// <summary>After so long without an answer the next question goes to another server.</summary>
    private const long SilenceNs = 1_000 * Millisecond;

    /// <summary>The question for everything takes longer.</summary>
    private const long LongSilenceNs = 20_000 * Millisecond;

    /// <summary>After so long a write counts as unknown.</summary>
    private const long PatienceNs = 5_000 * Millisecond;

    private const long FirstRetryNs = 20 * Millisecond;
    private const long LongestRetryNs = 500 * Millisecond;
    private const long IdsOfClient = 1L << 32;

    private readonly Dictionary<long, Pending> _pending = [];
    private long _asked;
    private (long Epoch, long Position) _since;
    private int _written;
    private int _writeDoor = Math.Max(number, 1) - 1;
    private int _readDoor = Math.Max(number, 1) - 1;

    public int Number { get; } = number;

    public Site Site { get; } = site;

    /// <summary>A question and all its attempts.</summary>
    private sealed class Pending
    {
        public required Operation Operation { get; init; }

        public RequestKind Kind => Operation.Kind;

        public string Key => Operation.Key;

        public required SettingValues Settings { get; init; }

        public required long CallNs { get; init; }

        /// <summary>Takes the end of it: the answer, and the address of the server that gave it, or -1.</summary>
        public required Action<Answer, int> End { get; init; }

        /// <summary>The only server to ask; -1 to look for one.</summary>
        public int Only { get; init; } = -1;

        public long PatienceNs { get; init; } = LabClient.PatienceNs;

        public int Asked { get; set; }

        public long RetryNs { get; set; } = FirstRetryNs;
    }

    /// <summary>Writes keys of its own and reads those of everybody, or works on registers, until it is over.</summary>
    public void Begin(Workload workload, Func<bool> isOver)
    {
        if (workload.IntervalNs > 0 && workload.Work == ClientWork.Registers)
        {
            new RegisterWork(world, this, workload, random).Next(isOver);
        }
        else if (workload.IntervalNs > 0)
        {
            Next(workload, isOver, 0);
        }
    }

    /// <summary>Sends a request until it is done, refused for good, or unknown, and enters it in the ledger.</summary>
    /// <param name="operation">What to ask for.</param>
    /// <param name="end">Takes the answer.</param>
    /// <param name="with">Settings of its own; null for those of the run.</param>
    /// <param name="only">The one server to ask, once; -1 to look for one.</param>
    public void Do(Operation operation, Action<Answer>? end = null, SettingValues? with = null, int only = -1)
    {
        long callNs = world.NowNs;
        SettingValues settings = with ?? deployment.Settings;
        Written? written = operation.IsWrite ? world.Ledger.Begin(operation, Number, callNs) : null;
        if (written is not null && written.Key == world.Copies.Followed)
        {
            world.Copies.Tell($"a client beside server {Number} writes {written.Key}");
        }

        Ask(new Pending { Operation = operation, Settings = settings, CallNs = callNs, Only = only, End = Record });

        void Record(Answer answer, int server)
        {
            if (written is not null)
            {
                answer = answer.Kind == AnswerKind.Unknown && !deployment.AcknowledgesWrites(settings) ? Answer.Done : answer;
                RecordWrite(written, answer, server);
            }
            else if (answer.Kind == AnswerKind.Done)
            {
                RecordRead(operation.Key, answer, callNs, server);
            }

            end?.Invoke(answer);
        }
    }

    /// <summary>Asks for everything until a server answers.</summary>
    public void AskAll(SettingValues with, long patienceNs, Action<Answer, int> end) => Ask(new Pending
    {
        Operation = new Operation(Origin.Script, RequestKind.ReadAll, string.Empty),
        Settings = with,
        CallNs = world.NowNs,
        End = end,
        PatienceNs = patienceNs,
    });

    public void OnAnswer(long id, Answer answer)
    {
        if (!_pending.Remove(id, out Pending? pending))
        {
            return;
        }

        _since = answer.At.CompareTo(_since) > 0 ? answer.At : _since;
        bool isRefused = (answer.Kind == AnswerKind.Refused && !answer.IsFinal)
            || (answer.Kind == AnswerKind.Unknown && pending.Kind is RequestKind.Read or RequestKind.ReadAll);
        if (isRefused && pending.Only < 0 && world.NowNs - pending.CallNs < pending.PatienceNs)
        {
            int next = answer.AskInstead < 0 ? -1 : world.Doors.ToList().IndexOf(answer.AskInstead);
            Turn(pending, next);
            world.Later(pending.RetryNs, () => Ask(pending));
            pending.RetryNs = Math.Min(pending.RetryNs * 2, LongestRetryNs);
            return;
        }

        End(pending, answer, pending.Asked);
    }

    private void End(Pending pending, Answer answer, int server)
    {
        if (Number > 0 && world.Recorder is not null)
        {
            world.Tracer.Operation(
                this,
                pending.Kind,
                $"{(IsWrite(pending) ? "write" : "read")} {pending.Key}: {answer.TextFor(pending.Kind)}",
                server,
                pending.CallNs,
                answer.Kind);
        }

        pending.End(answer, server);
    }

    private static bool IsWrite(Pending pending) => pending.Operation.IsWrite;

    private void Next(Workload workload, Func<bool> isOver, long afterNs) => world.Later(afterNs, () =>
    {
        if (!isOver())
        {
            string key = string.Create(CultureInfo.InvariantCulture, $"c{Number}-{++_written}");
            Do(new Operation(Origin.Keys, RequestKind.Write, key, key));

            // One of those that were written last, so that readers meet what is under way.
            IReadOnlyList<Written> writes = world.Ledger.Unique;
            Do(new Operation(Origin.Keys, RequestKind.Read, writes[^(1 + random.Below(Math.Min(writes.Count, 20)))].Key));
            Next(workload, isOver, workload.IntervalAt(world.NowNs));
        }
    });

    private void RecordWrite(Written written, Answer answer, int server)
    {
        world.Ledger.End(written, answer.Kind, world.NowNs, server);
        if (written.Key == world.Copies.Followed)
        {
            world.Copies.Tell(written.IsAcknowledged
                ? $"the client is told that {written.Key} is written"
                : $"the client's write of {written.Key} is {answer.TextFor(RequestKind.Write)}");
        }
    }

    private void RecordRead(string key, Answer answer, long callNs, int server)
    {
        Seen read = world.Ledger.Read(key, answer.Value, callNs, world.NowNs, server, Number);
        if (key == world.Copies.Followed && (read.Missed is not null || read.Of?.SeenNs == world.NowNs))
        {
            world.Copies.Tell($"a read of {key} at {world.Processes[server].Name}: {(read.Value == key ? "there" : read.Value ?? "not there")}");
        }
    }

    private void Ask(Pending pending)
    {
        long id = (Number * IdsOfClient) + ++_asked;
        int door = IsWrite(pending) ? _writeDoor : _readDoor;
        pending.Asked = pending.Only >= 0 ? pending.Only : world.Doors[door];
        _pending.Add(id, pending);
        world.Network.Ask(
            this,
            pending.Asked,
            new Request
            {
                Id = id,
                Client = Number,
                Kind = pending.Kind,
                Key = pending.Key,
                Value = pending.Operation.Value,
                Expected = pending.Operation.Expected,
                Since = _since,
                Settings = pending.Settings
            });
        world.Later(pending.Kind == RequestKind.ReadAll ? LongSilenceNs : SilenceNs, () => Silent(id, pending));
    }

    /// <summary>There was no answer for a while. A read may be asked again elsewhere; a write waits, for it may have happened.</summary>
    private void Silent(long id, Pending pending)
    {
        if (!_pending.ContainsKey(id))
        {
            return;
        }

        Turn(pending, -1);
        long leftNs = pending.CallNs + pending.PatienceNs - world.NowNs;
        if (leftNs > 0 && !IsWrite(pending) && pending.Only < 0)
        {
            _pending.Remove(id);
            Ask(pending);
        }
        else
        {
            world.Later(Math.Max(leftNs, 0), () =>
            {
                if (_pending.Remove(id))
                {
                    End(pending, Answer.Unknown("no answer"), -1);
                }
            });
        }
    }

    /// <summary>Later questions go to another door, unless they already do.</summary>
    private void Turn(Pending pending, int door)
    {
        if (pending.Only >= 0)
        {
            return;
        }

        ref int current = ref _readDoor;
        if (IsWrite(pending))
        {
            current = ref _writeDoor;
        }

        if (door >= 0)
        {
            current = door;
        }
        else if (world.Doors[current] == pending.Asked)
        {
            current = (current + 1) % world.Doors.Count;
        }
    }
}
