using Veche.Simulation.Tracing;

namespace Veche.Simulation.Clients;

/// <summary>What a trace shows of the store's clients.</summary>
internal static class ClientTrace
{
    public static void Client(this TraceRecorder trace, bool isReply, Operation operation, int member, long sentNs, long? arrivalNs) => trace.Add(new TraceEvent
    {
        TimeNs = sentNs,
        Kind = TraceKind.Message,
        Member = member,
        Client = operation.Client,
        EndNs = arrivalNs ?? -1,
        Message = isReply ? TraceMessage.Reply : TraceMessage.Request,
        Operation = operation.Kind,
        Text = isReply ? $"reply to operation {operation.Id}" : $"operation {operation.Id}: {operation.Question}",
    });

    public static void Operation(this TraceRecorder trace, Operation operation, long endNs) => trace.Add(new TraceEvent
    {
        TimeNs = endNs,
        Kind = TraceKind.Operation,
        Member = operation.Member,
        Client = operation.Client,
        CallNs = operation.CallNs,
        Index = operation.Revision,
        Outcome = operation.Outcome,
        Operation = operation.Kind,
        Text = operation.ToString(),
    });
}
