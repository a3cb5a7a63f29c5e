using Veche.Raft;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;

namespace Veche.Simulation.Tracing;

/// <summary>Keeps what happens in a world, to print or to draw.</summary>
/// <param name="maxDetails">
/// At most so many of the last messages, operations and moved indexes; 0 for all. What members are and what breaks is always kept: it is little,
/// and without it the rest could not be understood.
/// </param>
internal sealed class TraceRecorder(int maxDetails = 0)
{
    private readonly List<(long Order, long TimeNs, Func<TraceEvent> Describe)> _kept = [];
    private readonly Queue<(long Order, long TimeNs, Func<TraceEvent> Describe)> _details = new();
    private long _order;
    private int _spans;

    /// <summary>What happened, in order.</summary>
    public IReadOnlyList<TraceEvent> Events =>
        [.. _kept.Concat(_details).OrderBy(static numbered => numbered.Order).Select(static numbered => numbered.Describe())];

    /// <summary>How many events were not kept.</summary>
    public long Dropped { get; private set; }

    /// <summary>From here on everything was kept, in nanoseconds since the world began.</summary>
    public long CompleteFromNs { get; private set; }

    /// <summary>Called with each event as it happens.</summary>
    public Action<TraceEvent>? Observer { get; set; }

    /// <summary>The number of a fault that will be mended.</summary>
    internal int NextSpan() => ++_spans;

    internal void Add(TraceEvent added) => Add(added.TimeNs, added.Kind, () => added);

    /// <summary>The event is made when it is read, so a trace that is never shown costs little.</summary>
    internal void Add(long timeNs, TraceKind kind, Func<TraceEvent> describe)
    {
        if (kind is TraceKind.Message or TraceKind.Operation or TraceKind.Progress)
        {
            _details.Enqueue((_order++, timeNs, describe));
            if (maxDetails > 0 && _details.Count > maxDetails)
            {
                Dropped++;
                CompleteFromNs = _details.Dequeue().TimeNs;
            }
        }
        else
        {
            _kept.Add((_order++, timeNs, describe));
        }

        Observer?.Invoke(describe());
    }

    internal void Note(long timeNs, TraceKind kind, int member, string text, TraceRole role = TraceRole.None, FaultKind? fault = null) =>
        Add(new TraceEvent { TimeNs = timeNs, Kind = kind, Member = member, Text = text, Role = role, Fault = fault });

    internal void Standing(long timeNs, MemberHost member, Standing now, bool moved)
    {
        RaftCore core = member.Core;
        Add(new TraceEvent
        {
            TimeNs = timeNs,
            Kind = moved ? TraceKind.Progress : TraceKind.Role,
            Member = member.Number,
            Other = member.Cluster.Find(now.Leader)?.Number ?? -1,
            Term = now.Term,
            Role = now.Role,
            Index = core.LastPosition.Index,
            Commit = now.Commit,
            Applied = now.Applied,
            Text = moved
                ? $"committed {now.Commit}, applied {now.Applied}"
                : $"{now.Role} of term {now.Term}, leader {core.Leader}, log {core.FirstIndex}..{core.LastPosition.Index}, durable {core.PersistedIndex}, committed {now.Commit}, applied {now.Applied}",
        });
    }

    internal void Message(int from, int to, long sentNs, long? arrivalNs, object body, bool again = false) => Add(sentNs, TraceKind.Message, () =>
    {
        TraceEvent described = Describe(body);
        return described with
        {
            TimeNs = sentNs,
            Member = from,
            Other = to,
            EndNs = arrivalNs ?? -1,
            Text = again ? $"{described.Text}, repeated" : described.Text
        };
    });

    internal void Violated(Violation violation) => Note(violation.TimeNs, TraceKind.Violation, -1, $"{violation.Property}: {violation.Detail}");

    private static TraceEvent Describe(object body) => body switch
    {
        AppendRequest append =>
            Described(
                TraceMessage.Append,
                append.Term,
                $"append {append.Previous.Index + 1}..{append.LastIndex} after term {append.Previous.Term}, commit {append.Commit}",
                append.LastIndex,
                append.Commit),
        AppendAccepted accepted => Described(TraceMessage.Append, accepted.Term, $"accepted through {accepted.Match}", accepted.Match),
        AppendRejected rejected =>
            Described(TraceMessage.Append, rejected.Term, $"rejected after {rejected.RejectedIndex}, hint {rejected.Hint}", rejected.RejectedIndex),
        Heartbeat heartbeat =>
            Described(TraceMessage.Heartbeat, heartbeat.Term, $"heartbeat {heartbeat.Round}, commit {heartbeat.Commit}", 0, heartbeat.Commit),
        FailoverNotice notice => Described(TraceMessage.Heartbeat, notice.Term, notice.ReadsByLease ? "reads by lease" : "needs no lease", 0),
        DurableNotice notice => Described(TraceMessage.Heartbeat, notice.Term, $"durable through {notice.Index}", notice.Index),
        Veche.Replica.Health.HealthReport report =>
            Described(TraceMessage.Heartbeat, 0, $"health: sync {report.DiskNs / 1_000_000} ms, round trip {report.RoundTripNs / 1_000_000} ms"),
        HeartbeatReply reply => Described(TraceMessage.Heartbeat, reply.Term, $"heartbeat reply {reply.Round}"),
        VoteRequest request =>
            Described(TraceMessage.Vote, request.Term, $"{(request.PreVote ? "pre-vote" : "vote")} request, log to {request.Last}", request.Last.Index),
        VoteReply reply => Described(TraceMessage.Vote, reply.Term, $"{(reply.PreVote ? "pre-vote" : "vote")} {(reply.Granted ? "granted" : "refused")}"),
        TimeoutNow now => Described(TraceMessage.Vote, now.Term, "campaign now"),
        ReadIndexRequest request => Described(TraceMessage.Read, request.Term, $"read index {request.ReadId}?"),
        ReadIndexReply reply => Described(TraceMessage.Read, reply.Term, $"read index {reply.ReadId} is {reply.Index}", reply.Index),
        Veche.Replica.ForwardedCommands forwarded => Described(TraceMessage.Forward, 0, $"forwards {forwarded.Commands.Count} commands"),
        AppendReceived received => Described(TraceMessage.Append, received.Term, $"has received through {received.Match}", received.Match),
        Veche.Replica.AcknowledgedCommands acknowledged =>
            Described(TraceMessage.Forward, acknowledged.Term, $"acknowledges {acknowledged.Commands.Count} commands"),
        Veche.Replica.AppliedThrough applied => Described(TraceMessage.Forward, applied.Term, $"has applied through {applied.Index}", applied.Index),
        Veche.Replica.ProgressRequest => Described(TraceMessage.Forward, 0, "asks for progress"),
        Veche.Replica.ProgressReply progress =>
            Described(TraceMessage.Forward, progress.Term, $"durable through {progress.DurableIndex}, applied through {progress.AppliedIndex}"),
        SnapshotPoint { Position.Index: var index } => Described(TraceMessage.Snapshot, 0, $"snapshot at {index}", index),
        (TraceMessage kind, string text) => Described(kind, 0, text),
        _ => Described(TraceMessage.Forward, 0, "refuses commands"),
    };

    private static TraceEvent Described(TraceMessage message, long term, string text, long index = 0, long commit = 0) =>
        new() { TimeNs = 0, Kind = TraceKind.Message, Message = message, Term = term, Text = text, Index = index, Commit = commit };
}
