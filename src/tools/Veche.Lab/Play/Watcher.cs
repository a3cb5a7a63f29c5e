using System.Globalization;
using Veche.Lab.Scripts;
using Veche.Lab.Worlds;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Play;

/// <summary>Looks at a world and says what there is to see. It only looks: the world goes on as if nobody did.</summary>
internal sealed class Watcher(ScriptRun run, Words words)
{
    private const int ShownWrites = 18;
    private const int ShownMessages = 60;
    private const int ShownStory = 60;

    private readonly List<TraceEvent> _flying = [];
    private readonly List<TraceEvent> _ended = [];
    private readonly Verdict _verdict = new(run);

    /// <summary>How many messages between machines have arrived.</summary>
    public int Arrivals { get; private set; }

    private LabWorld World => run.World;

    /// <summary>Takes note of a message between machines.</summary>
    public void Take(TraceEvent happened)
    {
        if (happened.Kind == TraceKind.Message && FromOf(happened) != ToOf(happened))
        {
            (happened.EndNs < 0 ? _ended : _flying).Add(happened);
        }
    }

    /// <summary>Sees which messages have arrived.</summary>
    public void Look()
    {
        long nowNs = World.NowNs;
        int before = _flying.Count;
        _ended.AddRange(_flying.Where(message => message.EndNs <= nowNs));
        _flying.RemoveAll(message => message.EndNs <= nowNs);
        Arrivals += before - _flying.Count;
    }

    public LiveView View(string script, string end)
    {
        Look();
        var view = new LiveView(
            World.NowNs,
            [.. World.Sites.Skip(1).Select(MachineOf).Where(static machine => machine.Processes.Count > 0)],
            [.. Cuts()],
            [.. _flying.OrderBy(static message => message.Message == TraceMessage.Heartbeat)
                .ThenBy(static message => message.EndNs)
                .Take(ShownMessages)
                .Select(MessageOf)],
            [.. _ended.OrderByDescending(static message => Math.Max(message.EndNs, message.TimeNs)).Take(ShownMessages).Select(MessageOf)],
            [.. _ended.GroupBy(message => (From: FromOf(message), To: ToOf(message))).Select(TrafficOf)],
            _verdict.Last(ShownWrites),
            _verdict.Broken(),
            _verdict.Clients(),
            [.. World.Story.Index().TakeLast(ShownStory).Reverse().Select(static line => new StoryView(line.Index, line.Item.TimeNs, line.Item.Text))],
            script,
            end);
        _ended.Clear();
        return view;
    }

    private static TrafficView TrafficOf(IGrouping<(int From, int To), TraceEvent> messages) => new(
        messages.Key.From,
        messages.Key.To,
        messages.CountBy(static message => message.Message)
            .OrderBy(static count => count.Key == TraceMessage.Heartbeat)
            .ThenByDescending(static count => count.Value)
            .First().Key
            .ToString(),
        messages.Count(static message => message.EndNs >= 0),
        messages.Count(static message => message.EndNs < 0));

    /// <summary>The machine that sends a message. For a client's question the event names the server first.</summary>
    private int FromOf(TraceEvent message) => message.Message == TraceMessage.Request ? message.Client + 1 : World.Processes[message.Member].Site.Number;

    private int ToOf(TraceEvent message) => message.Message switch
    {
        TraceMessage.Request => World.Processes[message.Member].Site.Number,
        TraceMessage.Reply => message.Client + 1,
        _ => World.Processes[message.Other].Site.Number,
    };

    private MessageView MessageOf(TraceEvent message)
    {
        string server = World.Processes[message.Member].Name;
        string ends = message.Message switch
        {
            TraceMessage.Request => $"client {message.Client + 1} → {server}",
            TraceMessage.Reply => $"{server} → client {message.Client + 1}",
            _ => $"{server} → {World.Processes[message.Other].Name}",
        };
        return new MessageView(FromOf(message), ToOf(message), message.Message.ToString(), $"{ends}: {message.Text}", message.TimeNs, message.EndNs);
    }

    private IEnumerable<int[]> Cuts()
    {
        // A machine is cut off as a whole, so one of its processes speaks for it.
        Process[] heads = [.. World.Processes.DistinctBy(static process => process.Site)];
        return from one in heads from other in heads where World.Network.IsCut(one, other) select (int[])[one.Site.Number, other.Site.Number];
    }

    private MachineView MachineOf(Site site) => new(
        site.Number,
        site.HasPower,
        site.ExtraSyncNs > 0,
        [.. World.Processes.Where(process => process.Site == site).OrderByDescending(process => World.Doors.Contains(process.Address)).Select(ProcessOf)]);

    private ProcessView ProcessOf(Process process)
    {
        int door = World.Doors.ToList().IndexOf(process.Address);
        (int copies, int unsynced) = World.Copies.All.CountOf(process);
        return new ProcessView(
            process.Name,
            door < 0 ? process.Name.Replace(" ", string.Empty, StringComparison.Ordinal) : (door + 1).ToString(CultureInfo.InvariantCulture),
            door >= 0,
            process.State switch { ProcessState.Running => "running", ProcessState.Paused => "paused", _ => "down" },
            process.Role == TraceRole.Leader,
            words.Of(process.Role),
            words.Term.Length > 0 && process.Term > 0 ? string.Create(CultureInfo.InvariantCulture, $"{words.Term} {process.Term}") : string.Empty,
            copies,
            unsynced);
    }
}
