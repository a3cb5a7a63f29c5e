using Google.Protobuf;
using Veche.Api.Members;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Server.Membership;

/// <summary>Lets a tool that asks several members tell whether they have one history. The members themselves may not know of each other.</summary>
internal static class MemberHistory
{
    public static void Describe(MemberContext member, DescribeReply reply)
    {
        if (member.Host is not Hosting.ReplicaHost host)
        {
            return;
        }

        Replica.Autopilot.MemberView view = host.View(Expulsion.None);
        reply.Lineage = ByteString.CopyFrom(view.Lineage.Write());
        reply.CommitIndex = view.CommitIndex;
        reply.History = view.Summary;
        if (view.HasMetFork && member.Options.AutopilotRunner is null && reply.Condition.Length == 0)
        {
            reply.Condition = "since its start it has met the leader of another history. See docs/runbooks.md#two-histories";
        }
    }

    public static bool AreForked(DescribeReply one, DescribeReply other) => Of(one).IsForkOf(Of(other));

    public static History Of(DescribeReply member) => new(Lineage.TryRead(member.Lineage.Span) ?? Lineage.Empty, member.CommitIndex);
}
