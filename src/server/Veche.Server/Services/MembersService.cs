using Grpc.Core;
using Veche.Api.Commands;
using Veche.Api.Members;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Auth;
using Veche.Server.Dashboard;
using Veche.Server.Membership;
using Veche.Server.Reads;
using Veche.Server.Standby;

namespace Veche.Server.Services;

/// <summary>What the members are beyond etcd's API: priorities, sizes of quorums, zones, and what is the matter with the leader.</summary>
internal sealed class MembersService(
    MemberContext member, MembershipChanges changes, OtherReports reports, ReadConfirmation confirmation, MemberDirectory directory, ClusterVersion versions)
    : Members.MembersBase
{
    public override Task<DescribeReply> Describe(DescribeRequest request, ServerCallContext context) => Task.FromResult(DescribeHere());

    public override async Task<OverviewReply> Overview(OverviewRequest request, ServerCallContext context)
    {
        var reply = new OverviewReply { Cluster = DescribeHere() };
        List<Api.Member> members = directory.List();
        reply.Members.AddRange(await Task.WhenAll(
            members.Select(known => reports.AskAsync(new MemberId(known.ID), request.SinceMs, context.CancellationToken))).ConfigureAwait(false));
        foreach ((MemberReport report, Api.Member known) in reply.Members.Zip(members))
        {
            report.ClientUrls.AddRange(known.ClientURLs);
            report.PeerUrls.AddRange(known.PeerURLs);
        }

        reply.Alarms.AddRange(
            member.Store.Alarms.Select(static alarm => new AlarmView { Member = alarm.MemberID, Kind = alarm.Alarm.ToString().ToUpperInvariant() }));
        reply.MayFail = SpareVoters.Of(
            member.Host.Status.Configuration,
            voter => reply.Members.Any(one => one.Id == voter.Value && one.Now is { Trouble.Length: 0 } now && now.Leader == reply.Cluster.Leader),
            reply.Members.SelectMany(static one => one.Now?.BehindWitnesses ?? []).Select(static id => new MemberId(id)));
        reply.NowMs = MemberSamples.NowMs();
        return reply;
    }

    public override async Task<DescribeReply> Tune(TuneRequest request, ServerCallContext context)
    {
        if (request.HasPauseAutopilot)
        {
            await SwitchAutopilotAsync(request.PauseAutopilot, context.CancellationToken).ConfigureAwait(false);
            return DescribeHere();
        }

        await changes.ChangeAsync(new MembershipRequest { Tune = request }, context.CancellationToken).ConfigureAwait(false);

        // Whoever asks this member next finds the change here too.
        await confirmation.ConfirmChangeAsync(context.CancellationToken).ConfigureAwait(false);
        return DescribeHere();
    }

    public override Task<ReplaceReply> Replace(ReplaceRequest request, ServerCallContext context) =>
        new Replacement(member, changes, reports, directory).StepAsync(request, context.CancellationToken);

    public override async Task<UsageReply> Usage(UsageRequest request, ServerCallContext context)
    {
        UsageReply usage = await Limits.ScanQueue.RunAsync(
            context, () => member.Store.MeasureUsage(request, context.CancellationToken), context.CancellationToken).ConfigureAwait(false);

        // The caller was let in by an older state, and the keys may have been written after authentication was turned on.
        return member.Store.Auth.CheckAdministrator(context.Caller()) is { } denied ? throw Errors.Of(denied) : usage;
    }

    public override Task<SizeReply> Size(SizeRequest request, ServerCallContext context) => Task.FromResult(new SizeReply
    {
        Wanted = member.Options.AutopilotRunner?.WantedSize ?? 0,
        Voters = member.Host.Status.Configuration.Voters.Count,
        Activity = member.Options.AutopilotRunner?.Status.Activity.ToString().ToLowerInvariant() ?? "off",
    });

    public override async Task<Api.MemberAddResponse> AddWitness(AddWitnessRequest request, ServerCallContext context)
    {
        List<string> urls = PeerUrls.Normalize(request.PeerUrls);
        var wanted = new Api.Member();
        wanted.PeerURLs.AddRange(urls);
        MembershipReply reply = await changes.ChangeAsync(new MembershipRequest { AddWitness = wanted }, context.CancellationToken).ConfigureAwait(false);
        await confirmation.ConfirmChangeAsync(context.CancellationToken).ConfigureAwait(false);
        var response = new Api.MemberAddResponse { Header = member.NewHeader(), Member = reply.Members.First(known => known.PeerURLs.SequenceEqual(urls)) };
        response.Members.AddRange(reply.Members);
        return response;
    }

    private async Task SwitchAutopilotAsync(bool pauses, CancellationToken cancellationToken)
    {
        AutopilotRunner autopilot = member.Options.AutopilotRunner
            ?? throw new RpcException(new Status(StatusCode.FailedPrecondition, "veche: autopilot is not on at this member"));
        try
        {
            await autopilot.SwitchAsync(pauses, cancellationToken).ConfigureAwait(false);
        }
        catch (OutcomeUnknownException exception)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"veche: {exception.Message}"));
        }
    }

    private static AutopilotView ViewOf(AutopilotRunner autopilot)
    {
        Replica.AutopilotStatus status = autopilot.Status;
        return new AutopilotView
        {
            Activity = status.Activity.ToString().ToLowerInvariant(),
            Detail = status.Detail,
            KeptCopies = { autopilot.KeptCopies },
            SeesOtherHistory = autopilot.SeesOtherHistory,
        };
    }

    private void DescribeLinks(Configuration configuration, DescribeReply reply)
    {
        if (member.Host is ReplicaHost host)
        {
            MemberId[] others = [.. configuration.AllMembers.Where(id => id != host.Id)];
            reply.AdvertisedPeerUrls.AddRange(member.Options.AdvertisePeerUrls.Select(Urls.Plain));
            reply.Disconnected.AddRange(others.Where(id => !host.IsConnected(id)).Select(static id => id.Value));
            reply.NotAtPeerUrl.AddRange(others.Where(id => !host.IsConnectedAtFirstAddress(id)).Select(static id => id.Value));
        }
    }

    private DescribeReply DescribeHere()
    {
        MemberStatus status = member.Host.Status;
        Configuration configuration = status.Configuration;
        int voters = configuration.Voters.Count;
        var reply = new DescribeReply
        {
            Self = member.Identity.Self.Value,
            Instance = member.Instance,
            Leader = status.Leader.Value,
            Quorums = new Quorums { Voters = voters, Election = configuration.Quorums.ElectionOf(voters), Commit = configuration.Quorums.CommitOf(voters) },
            Condition = new MemberHealth(member, status).WhyFails(HealthCheck.Leadership) ?? string.Empty,
            VecheVersion = MemberVersion.Own.Veche,
            FeatureLevel = MemberVersion.Own.FeatureLevel,
            Certificates = { member.Certificates.At(DateTimeOffset.UtcNow) },
            Autopilot = member.Options.AutopilotRunner is { } autopilot ? ViewOf(autopilot) : null,
        };
        if (!member.IsWitness && member.ReadStandbyStatus() is { State: { Generation: > 0 } or { History.Count: > 0 } } standby)
        {
            (reply.Standby, reply.Role, reply.RoleProblem) = (standby, standby.RoleName(), standby.WhyNotFollowing() ?? string.Empty);
        }

        MemberHistory.Describe(member, reply);
        DescribeLinks(configuration, reply);
        MemberExposure.Describe(member.Options, reply);
        reply.Ailments.AddRange(status.Ailments.Names());
        foreach (Api.Member known in directory.List())
        {
            var id = new MemberId(known.ID);
            MemberAttributes? published = member.Store.Members.FirstOrDefault(attributes => attributes.Id == known.ID);
            reply.Members.Add(new MemberView
            {
                Id = known.ID,
                Name = known.Name,
                IsLearner = known.IsLearner,
                Priority = configuration.PriorityOf(id),
                Zone = published?.Zone ?? string.Empty,
                Settings = versions.SettingsOf(id),
                IsWitness = configuration.IsWitness(id),
                IsBehindWitnesses = status.BehindWitnesses.Contains(id),
                Lag = status.Followers.FirstOrDefault(follower => follower.Id == id) is { } progress
                    ? new FollowerLag
                    {
                        Entries = status.LastIndex - progress.Match,
                        Bytes = progress.LagBytes,
                        Seconds = progress.LagTime.TotalSeconds,
                        IsConfirmed = progress.Match > 0,
                    }
                    : null,
            });
        }

        return reply;
    }
}
