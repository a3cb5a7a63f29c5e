using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Api.Membership;
using Veche.Raft;
using Veche.Server.Membership;
using static Veche.Server.Membership.ReplaceStep;

namespace Veche.Server.Dashboard;

/// <summary>Takes one <see cref="ReplaceStep"/> for each call, and says what it did. It keeps nothing between calls.</summary>
internal sealed class Replacement(MemberContext member, MembershipChanges changes, OtherReports reports, MemberDirectory directory)
{
    /// <exception cref="RpcException">The replacement is refused, or the outcome of the step is unknown.</exception>
    public async Task<ReplaceReply> StepAsync(ReplaceRequest request, CancellationToken cancellationToken)
    {
        ReplaceRequest wanted = Wanted(request.OldId, request.Name, request.PeerUrls);
        List<Member> members = directory.List();
        if (!members.Exists(known => known.ID == request.OldId) && !member.Store.RemovedMembers.Contains(request.OldId))
        {
            throw new RpcException(MembershipErrors.NotFound);
        }

        if (request.OldId == member.Identity.Self.Value)
        {
            throw Refuse("a member cannot replace itself, because it stops when it is removed. Ask another member, or use `veche member replace`");
        }

        MemberReport[] answers = await Task.WhenAll(
            members.Select(known => reports.AskAsync(new MemberId(known.ID), long.MaxValue, cancellationToken))).ConfigureAwait(false);

        // A member of an older version is connected, and sends no measurements.
        bool IsHealthy(ulong id) =>
            answers.Any(one => one.Id == id && !one.IsUnreachable && (one.Now is null || IsFit(one.Now.Leader, one.Now.Errors, id == wanted.OldId)));
        ReplaceStep step = Next(wanted, members, IsHealthy, oldLeads: member.Host.Status.Leader.Value == wanted.OldId);
        var reply = new ReplaceReply
        {
            IsDone = step is { Request: null, AwaitsStart: false },
            RemovesOldFirst = step.RemovesOldFirst,
            ResumeCommand = MemberCommands.Replace(wanted, isOldRemoved: step.Old is null),
        };
        if (request.DryRun)
        {
            reply.Plan.AddRange(Describe(step, wanted.Name).OfType<string>());
            return reply;
        }

        if (reply.RemovesOldFirst && !request.MayRemoveOldFirst)
        {
            throw Refuse($"{Display(step.Old!)} is no longer healthy, and would be removed first. Nothing was changed: start again to see the new plan");
        }

        reply.StartCommand = step.AwaitsStart ? MemberCommands.Serve(wanted, members, member.Options) : string.Empty;
        try
        {
            MembershipRequest? handOver = step.HandsOver ? new() { Tune = new TuneRequest { Leader = step.New!.ID } } : null;
            foreach (MembershipRequest change in new[] { handOver, step.Request }.OfType<MembershipRequest>())
            {
                await changes.ChangeAsync(change, cancellationToken).ConfigureAwait(false);
            }

            reply.Message = Outcome(step, wanted.Name);
        }
        catch (RpcException exception) when (MembershipErrors.IsTransient(exception.Status.Detail))
        {
            reply.Message = exception.Status.Detail == MembershipErrors.LearnerNotReady.Detail
                ? $"{wanted.Name} is catching up."
                : $"Waiting: {exception.Status.Detail}.";
        }

        return reply;
    }

    /// <summary>The steps from this one on; null for one that is not needed.</summary>
    private static string?[] Describe(ReplaceStep next, string name) =>
    [
        next.RemovesOldFirst
            ? $"{Display(next.Old!)} is unreachable or has no leader, so it is removed first. It cannot rejoin with its data. "
                + "Keep its directory: with another history it has writes that the cluster lacks."
            : null,
        next.New is null ? $"{name} is added as a learner, without a vote. Clients notice nothing." : null,
        next.New is null || next.AwaitsStart ? $"You start {name} with a command that is shown here. It copies the data from the leader." : null,
        next is { New.IsLearner: false, AwaitsStart: false } ? $"{name} is a voter already." : $"When {name} has caught up, it is promoted to a voter.",
        next is { Old: { } old, RemovesOldFirst: false } ? $"{Display(old)} hands over leadership, if it is the leader, and is removed." : null,
        "At no step does the cluster tolerate fewer failures than at the start.",
    ];

    private static string Outcome(ReplaceStep step, string name) => step switch
    {
        { Request.Add: not null } => $"{name} is added as a learner.",
        { Request.HasPromote: true } => $"{name} has caught up, and votes.",
        { Request.HasRemove: true } => $"{Display(step.Old!)} is removed.",
        { AwaitsStart: true } =>
            $"Start {name} on its machine. Adjust the client URL and any certificate paths, and add --data-dir and the settings that all members share:",
        _ => $"Done: {name} votes, and the old member is removed.",
    };
}
