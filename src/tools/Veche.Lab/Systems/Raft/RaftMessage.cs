using Veche.Raft;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Raft;

/// <summary>A message of the product's own protocol.</summary>
internal sealed record RaftMessage(Veche.Raft.Message Inner) : Message
{
    public override TraceMessage Kind => Inner switch
    {
        AppendRequest or AppendAccepted or AppendReceived or AppendRejected => TraceMessage.Append,
        ReadIndexRequest or ReadIndexReply => TraceMessage.Read,
        VoteRequest or VoteReply or TimeoutNow => TraceMessage.Vote,
        _ => TraceMessage.Heartbeat,
    };

    public override string Text => Inner switch
    {
        AppendRequest append => $"AppendEntries {append.Previous.Index + 1}..{append.LastIndex}, term {append.Term}, commit {append.Commit}",
        AppendAccepted accepted => $"accepted through {accepted.Match}",
        AppendRejected rejected => $"rejected after {rejected.RejectedIndex}",
        VoteRequest request => $"{(request.PreVote ? "pre-vote" : "RequestVote")}, term {request.Term}, log to {request.Last}",
        VoteReply reply => $"{(reply.PreVote ? "pre-vote" : "vote")} {(reply.Granted ? "granted" : "refused")}",
        _ => Inner.GetType().Name,
    };
}
