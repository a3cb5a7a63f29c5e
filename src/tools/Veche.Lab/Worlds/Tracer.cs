using Veche.Lab.Clients;
using Veche.Simulation.Clients;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Worlds;

/// <summary>Writes what happens in a world into its story and, where a report is wanted, into its trace. It changes nothing in the run.</summary>
internal sealed class Tracer(LabWorld world)
{
    /// <summary>A process starts or ends; for a report.</summary>
    public void Life(Process process, TraceKind kind, string text) =>
        world.Recorder?.Note(
            world.NowNs,
            kind,
            process.Address,
            text,
            kind == TraceKind.Stop ? TraceRole.Down : kind == TraceKind.Pause ? TraceRole.Paused : TraceRole.Follower);

    /// <summary>A client's question or its answer is on its way; for a report. The client who judges in the end is not shown.</summary>
    public void Request(LabClient client, int server, Request request, Answer? answer, long? arrivalNs)
    {
        if (world.Recorder is null || client.Number == 0)
        {
            return;
        }

        string question = $"{(request.IsWrite ? "write" : "read")} {request.Key}";
        world.Recorder.Add(new TraceEvent
        {
            TimeNs = world.NowNs,
            Kind = TraceKind.Message,
            Member = server,
            Client = client.Number - 1,
            EndNs = arrivalNs ?? -1,
            Message = answer is null ? TraceMessage.Request : TraceMessage.Reply,
            Text = answer is null ? question : $"{question}: {answer.TextFor(request.Kind)}",
        });
    }

    /// <summary>A client's question has ended; for a report.</summary>
    public void Operation(LabClient client, RequestKind kind, string question, int server, long callNs, AnswerKind outcome) =>
        world.Recorder?.Add(new TraceEvent
        {
            TimeNs = world.NowNs,
            Kind = TraceKind.Operation,
            Member = server,
            Client = client.Number - 1,
            CallNs = callNs,
            Outcome = outcome switch { AnswerKind.Done => Outcome.Done, AnswerKind.Refused => Outcome.Refused, _ => Outcome.Unknown },
            Operation = kind switch
            {
                RequestKind.Write => OperationKind.Put,
                RequestKind.CompareAndSet => OperationKind.CompareAndSet,
                RequestKind.Read => OperationKind.Get,
                _ => OperationKind.GetAll
            },
            Text = question,
        });

    public void Tell(Process process, string text)
    {
        world.Story.Add((world.NowNs, $"{process.Name}: {text}"));
        world.Recorder?.Note(world.NowNs, TraceKind.Note, process.Address, text);
    }

    public void Shown(Process process, bool isNew, int leader, long last, long committed)
    {
        if (isNew && process.Role == TraceRole.Leader)
        {
            world.Story.Add((world.NowNs, $"{process.Name} leads (term {process.Term})"));
        }

        world.Recorder?.Add(new TraceEvent
        {
            TimeNs = world.NowNs,
            Kind = isNew ? TraceKind.Role : TraceKind.Progress,
            Member = process.Address,
            Other = leader,
            Term = process.Term,
            Role = process.Role,
            Index = last,
            Commit = committed,
            Applied = committed,
            Text = $"{process.Name}: {process.Role}, term {process.Term}, log to {last}, committed {committed}",
        });
    }

    /// <summary>A message between processes is on its way, or lost; for a report.</summary>
    public void Message(Process from, int to, Message message, long? arrivalNs) => world.Recorder?.Add(new TraceEvent
    {
        TimeNs = world.NowNs,
        Kind = TraceKind.Message,
        Member = from.Address,
        Other = to,
        EndNs = arrivalNs ?? -1,
        Message = message.Kind,
        Text = message.Text
    });
}
