using System.Diagnostics;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;

namespace Veche.Remote;

/// <summary>Asks endpoints how they are, over connections that are kept. It logs in at each member, so it needs no quorum.</summary>
/// <param name="settings">The endpoints and the user.</param>
/// <param name="confirmsLeader">Has each member that names a leader serve a linearizable read.</param>
internal sealed class StatusProbe(ConnectionSettings settings, bool confirmsLeader = true) : IDisposable
{
    private readonly Connection _connection = new(settings) { LogsInLocally = true };

    /// <summary>For a display that polls: it does not wait for an election to end.</summary>
    public StatusProbe(IEnumerable<string> endpoints)
        : this(new ConnectionSettings { Endpoints = [.. endpoints] }, confirmsLeader: false)
    {
    }

    /// <summary>Makes do with the metrics of a member that gives its status only to root.</summary>
    public bool FallsBackToMetrics { get; init; }

    /// <summary>A member has given a token, so authentication is on.</summary>
    public bool HasLoggedIn => _connection.HasToken;

    /// <summary>Those of the settings, and no others.</summary>
    public async Task<IReadOnlyList<EndpointStatus>> AskAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        (await AskEndpointsAsync(timeout, cancellationToken).ConfigureAwait(false)).Statuses;

    /// <summary>Those of the settings, and then every member that they tell of, where it says that clients reach it.</summary>
    /// <exception cref="CommandFailedException">The members want a user, or another one.</exception>
    public async Task<IReadOnlyList<EndpointStatus>> AskClusterAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        (IReadOnlyList<EndpointStatus> asked, IReadOnlyList<Member> members) = await AskEndpointsAsync(timeout, cancellationToken).ConfigureAwait(false);
        IEnumerable<Member> others = members.Where(member => asked.All(status => status.MemberId != member.ID));
        EndpointStatus[] all =
        [
            .. asked.Select(status => status with { IsStray = members.Count > 0 && status.Member is null }),
            .. await Task.WhenAll(others.Select(member => AskMemberAsync(member, timeout, cancellationToken))).ConfigureAwait(false),
        ];
        ThrowIfUserIsRefused(all);
        return all;
    }

    /// <summary>The same member's status at a URL that it advertises, where one works. Another address may be a load balancer's.</summary>
    public async Task<EndpointStatus> PreferAdvertisedAsync(EndpointStatus status, TimeSpan timeout, CancellationToken cancellationToken) =>
        status is { Response: not null, Member: { } member } && !IsAt(member, status.Endpoint)
            && await AskMemberAsync(member, timeout, cancellationToken).ConfigureAwait(false) is { Response: not null } advertised
            ? advertised
            : status;

    /// <summary>A refusal says nothing about a member's health. A witness knows no users and answers every caller, so its answer does not count.</summary>
    /// <exception cref="CommandFailedException">The members want a user, or another one.</exception>
    public void ThrowIfUserIsRefused(IReadOnlyList<EndpointStatus> statuses)
    {
        if (statuses.FirstOrDefault(static status => status.AuthFailure is not null) is { AuthFailure: { } failure } refused
            && statuses.All(static status => status.Response is null || status.View is { IsWitness: true }))
        {
            throw Advice.Of(failure, Need.Root, refused.Endpoint, settings.User);
        }
    }

    /// <summary>Null when the member does not answer this. It may be healthy all the same: etcd lacks Veche's calls, and a learner serves few.</summary>
    public async Task<T?> TryAskAsync<T>(string endpoint, Connection.Call<T> call, TimeSpan timeout, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await _connection.AskAsync(endpoint, call, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    public void Dispose() => _connection.Dispose();

    private static bool IsAt(Member member, string endpoint) =>
        member.ClientURLs.Any(url =>
            Uri.TryCreate(url, UriKind.Absolute, out Uri? known)
            && Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? asked)
            && known.Authority == asked.Authority);

    private async Task<(IReadOnlyList<EndpointStatus> Statuses, IReadOnlyList<Member> Members)> AskEndpointsAsync(
        TimeSpan timeout, CancellationToken cancellationToken)
    {
        (EndpointStatus Status, IReadOnlyList<Member> Members)[] answers = await Task.WhenAll(
            settings.Endpoints.Select(endpoint => AskAsync(endpoint, timeout, cancellationToken))).ConfigureAwait(false);

        // Not every member lists the members. Of those that do, the one that has applied most knows best.
        IReadOnlyList<Member> members = answers.OrderByDescending(static answer => answer.Status.Response?.RaftAppliedIndex ?? 0)
            .Select(static answer => answer.Members)
            .FirstOrDefault(static known => known.Count > 0)
            ?? [];
        return (
            [.. answers.Select(answer =>
                answer.Status with
                {
                    Member = members.FirstOrDefault(member =>
                        answer.Status.Response is { } response ? member.ID == response.Header.MemberId : IsAt(member, answer.Status.Endpoint)),
                    MembersAreUnknown = members.Count == 0,
                })],
            members);
    }

    private async Task<EndpointStatus> AskMemberAsync(Member member, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // A member publishes its client URLs through the log. It may have run and crashed before that entry was committed, or applied where we asked.
        string why = member.ClientURLs.Count == 0 ? "no client URL is known: not started yet, or stopped before it had joined" : "has no TCP client URL";
        var status = new EndpointStatus("-", null, member, why, TimeSpan.Zero);
        foreach (string url in member.ClientURLs.Where(static url => url.StartsWith("http", StringComparison.Ordinal)))
        {
            EndpointStatus answer = (await AskAsync(url, timeout, cancellationToken).ConfigureAwait(false)).Status with { Member = member };
            if (answer.Response?.Header.MemberId == member.ID)
            {
                return answer;
            }

            // An address such as localhost leads elsewhere from here. Why the member's own address fails says more.
            status = answer.Response is null ? answer
                : status.Endpoint == "-" ? new EndpointStatus(url, null, member, "another member answers there", answer.Took)
                : status;
        }

        return status;
    }

    private async Task<(EndpointStatus Status, IReadOnlyList<Member> Members)> AskAsync(string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        EndpointStatus status;
        try
        {
            StatusResponse response = await AskForStatusAsync(endpoint, timeout, cancellationToken).ConfigureAwait(false);
            status = new EndpointStatus(endpoint, response, null, null, Stopwatch.GetElapsedTime(started));
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            status = new EndpointStatus(endpoint, null, null, CallFailure.Describe(exception, settings), Stopwatch.GetElapsedTime(started));
            return (await ExplainAsync(status, exception, cancellationToken).ConfigureAwait(false), []);
        }

        (DescribeReply? more, IReadOnlyList<Member> members) = await AskForMembersAsync(endpoint, timeout, cancellationToken).ConfigureAwait(false);
        return (await ConfirmAsync(status with { More = more }, timeout, cancellationToken).ConfigureAwait(false), members);
    }

    private async Task<StatusResponse> AskForStatusAsync(string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await _connection.AskAsync(
                endpoint,
                static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options),
                timeout,
                cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException exception) when (FallsBackToMetrics && MetricsStatus.IsDenied(exception))
        {
            using var metrics = new MetricsStatus(_connection);
            if (await metrics.AskAsync(endpoint, timeout, cancellationToken).ConfigureAwait(false) is { } derived)
            {
                return derived;
            }

            throw;
        }
    }

    /// <summary>Tells a member that is down from one that runs and does not let the caller in.</summary>
    private async Task<EndpointStatus> ExplainAsync(EndpointStatus failed, RpcException exception, CancellationToken cancellationToken)
    {
        if (CallFailure.IsAboutUser(exception))
        {
            return failed with { AuthFailure = exception, Error = $"unknown: {failed.Error}" };
        }

        // etcd and earlier versions of Veche have no local login.
        return settings.User is not null
            && !CallFailure.WasNeverSent(exception)
            && await _connection.HasLeaderAsync(failed.Endpoint, cancellationToken).ConfigureAwait(false) == false
                ? failed with { Error = "no leader, and a login at this member needs a majority" }
                : failed;
    }

    private async Task<(DescribeReply? More, IReadOnlyList<Member> Members)> AskForMembersAsync(
        string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        MemberListResponse? list = await TryAskAsync(
            endpoint,
            static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest(), options),
            timeout,
            cancellationToken).ConfigureAwait(false);
        if (list is not null)
        {
            DescribeReply? more = await TryAskAsync(
                endpoint,
                static (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
                timeout,
                cancellationToken).ConfigureAwait(false);
            return (more, list.Members);
        }

        // Learners and members in quarantine refuse both of these calls, and answer this one.
        OverviewReply? overview = await TryAskAsync(
            endpoint,
            static (member, options) => new Api.Members.Members.MembersClient(member).OverviewAsync(new OverviewRequest { SinceMs = long.MaxValue }, options),
            timeout,
            cancellationToken).ConfigureAwait(false);
        return overview is null ? (null, []) : (overview.Cluster, [.. overview.Cluster.Members.Join(
            overview.Members,
            static view => view.Id,
            static report => report.Id,
            static (view, report) => new Member
            {
                ID = view.Id,
                Name = view.Name,
                IsLearner = view.IsLearner,
                ClientURLs = { report.ClientUrls },
                PeerURLs = { report.PeerUrls },
            })]);
    }

    /// <summary>A linearizable member list needs no permission, and no default read concern weakens it. Learners do not serve it.</summary>
    private async Task<EndpointStatus> ConfirmAsync(EndpointStatus status, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!confirmsLeader
            || status is not { Response: { Leader: not 0, IsLearner: false, Errors.Count: 0 }, WhatIsSlow: null, More: null or { Condition.Length: 0 } })
        {
            return status;
        }

        try
        {
            await _connection.AskAsync(
                status.Endpoint,
                static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest { Linearizable = true }, options),
                timeout,
                cancellationToken).ConfigureAwait(false);

            // etcd 3.4 ignores the wish, and answers from its own state.
            return status with { IsConfirmed = status.More is not null || !status.Response.Version.StartsWith("3.4.", StringComparison.Ordinal) };
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            bool timedOut = exception.StatusCode == StatusCode.DeadlineExceeded || exception.Status.Detail.Contains("timed out", StringComparison.Ordinal);
            return status with { ConfirmationError = CallFailure.Describe(exception, settings), ConfirmationTimedOut = timedOut };
        }
    }
}
