using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Writes;
using Status = Grpc.Core.Status;

namespace Veche.Server.Membership;

/// <summary>
/// Changes who the members are. The leader judges and carries out; other members pass the wish on. A new voter begins as a learner and becomes a voter
/// when it has caught up, so that one that never starts does not count against those that decide; clients see a voter from the beginning, as with etcd.
/// </summary>
internal sealed class MembershipChanges(MemberContext member, MemberDirectory directory) : IAsyncDisposable
{
    /// <summary>First byte of a call between members that is about membership.</summary>
    public const byte CallKind = 80;

    private const int LookIntervalMs = 100;
    private const int LookIntervalWithoutLearnersMs = 1000;
    private const int LooksBeforeRemoval = 20;
    private const long CaughtUpBytes = 1 << 20;

    /// <summary>A learner is in sync when it has this part of the leader's log, as etcd has it.</summary>
    private const double InSync = 0.9;

    private static readonly TimeSpan HealthyAfter = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _one = new(1, 1);
    private Task _promoting = Task.CompletedTask;

    public void Start() => _promoting = Task.Run(PromoteThoseWhoCaughtUpAsync);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _promoting.ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>Has a change made, by this member or by the one that leads.</summary>
    /// <exception cref="RpcException">It was refused, or nobody knows whether it happened.</exception>
    public async Task<MembershipReply> ChangeAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        long deadlineNs = member.Clock.NowNs + ((5000 + (2L * member.Options.ElectionTimeoutMs)) * 1_000_000L);
        request.SkipsStrictCheck = !member.Options.StrictReconfigCheck;
        byte[] call = [CallKind, .. request.ToByteArray()];
        while (true)
        {
            MembershipReply? reply = await AskLeaderAsync(call, cancellationToken).ConfigureAwait(false);
            if (reply is { NotLeader: false })
            {
                return reply.Code == 0 ? reply : throw new RpcException(new Status((StatusCode)reply.Code, reply.Text));
            }

            if (member.Clock.NowNs >= deadlineNs)
            {
                throw member.Host.Status.Leader.IsNone
                    ? Errors.NoLeader()
                    : Errors.Of(new RefusedException(RefusalReason.TimedOut, "the leader could not be reached in time"));
            }

            await Pause.ForAsync(LookIntervalMs, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Answers a member that passes on a change.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> HandleAsync(ReadOnlyMemory<byte> call, CancellationToken cancellationToken) =>
        (await DoAsync(MembershipRequest.Parser.ParseFrom(call.Span[1..]), cancellationToken).ConfigureAwait(false)).ToByteArray();

    /// <summary>The answer of the leader; null when it was certainly not asked.</summary>
    private async Task<MembershipReply?> AskLeaderAsync(byte[] call, CancellationToken cancellationToken)
    {
        MemberId leader = member.Host.Status.Leader;
        if (leader.IsNone)
        {
            return null;
        }

        try
        {
            ReadOnlyMemory<byte> answer = await member.Host.CallAsync(leader, call, cancellationToken).ConfigureAwait(false);
            return MembershipReply.Parser.ParseFrom(answer.Span);
        }
        catch (RefusedException exception) when (exception.Reason == RefusalReason.Unreachable)
        {
            return null;
        }
        catch (RefusedException exception)
        {
            throw Errors.Of(exception);
        }
    }

    private async Task<MembershipReply> DoAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stop.Token);
        await _one.WaitAsync(linked.Token).ConfigureAwait(false);
        try
        {
            // Everything that was decided before is applied here, and this member still leads.
            await member.Host.ReadBarrierAsync(linked.Token).ConfigureAwait(false);
            if (member.Host.Status.Role != Raft.Role.Leader)
            {
                return new MembershipReply { NotLeader = true };
            }

            if (request.HasRemove)
            {
                await PromoteBeforeRemovalAsync(request.Remove, linked.Token).ConfigureAwait(false);
            }

            await CarryOutAsync(request, linked.Token).ConfigureAwait(false);
            return new MembershipReply { Members = { directory.List() } };
        }
        catch (RefusedException exception) when (exception.Reason == RefusalReason.NotLeader)
        {
            return new MembershipReply { NotLeader = true };
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or RpcException)
        {
            Status status = exception is RefusedException { Cause: { } cause } ? MembershipErrors.Of(cause) : (exception as RpcException ?? Errors.Of(exception)).Status;
            return new MembershipReply { Code = (int)status.StatusCode, Text = status.Detail };
        }
        finally
        {
            _one.Release();
        }
    }

    private Task CarryOutAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        var policy = new EtcdPolicy([.. directory.List().Select(Listed)], member.Options.StrictReconfigCheck && !request.SkipsStrictCheck, member.Options.MaxLearners);
        Task ConfigureAsync(ConfigurationChange change) => member.Host.ChangeConfigurationAsync(change, policy, cancellationToken);
        return request switch
        {
            { Add: { } wanted } => AddAsync(wanted, isWitness: false, policy, cancellationToken),
            { AddWitness: { } wanted } => AddAsync(wanted, isWitness: true, policy, cancellationToken),
            { HasRemove: true } => ConfigureAsync(ConfigurationChange.Of(ConfigurationOperation.Remove, new MemberId(request.Remove))),
            { HasPromote: true } => PromoteAsync(request.Promote, policy, cancellationToken),
            { Update: { } wanted } => UpdateAsync(wanted, policy, cancellationToken),
            { Tune.Priority: { } wanted } => ConfigureAsync(ConfigurationChange.OfPriority(new MemberId(wanted.Id), wanted.Priority)),
            { Tune.Quorums: { } wanted } => ConfigureAsync(ConfigurationChange.OfQuorums(new QuorumSizes(wanted.Election, wanted.Commit))),
            { Tune.HasLeader: true } when request.Tune.Leader == member.Identity.Self.Value => Task.CompletedTask,
            { Tune.HasLeader: true } => member.Host.TransferLeadershipAsync(new MemberId(request.Tune.Leader), cancellationToken),
            _ => throw new RpcException(new Status(StatusCode.Unimplemented, "veche: a membership change from a newer version")),
        };
    }

    private ListedMember Listed(Member known)
    {
        MemberStatus status = member.Host.Status;
        TimeSpan? connectedFor = known.ID == member.Identity.Self.Value ? TimeSpan.MaxValue : member.Host.ConnectedFor(new MemberId(known.ID));
        return MemberDirectory.Listed(known, connectedFor >= HealthyAfter) with
        {
            IsConnected = connectedFor is not null,
            IsInSync = status.Followers.Any(follower => follower.Id.Value == known.ID && follower.Match >= status.LastIndex * InSync),
        };
    }

    private async Task AddAsync(Member wanted, bool isWitness, EtcdPolicy policy, CancellationToken cancellationToken)
    {
        List<string> urls = PeerUrls.Normalize(wanted.PeerURLs);
        var id = new MemberId(NewId(urls));
        var context = new MembershipChange { Added = { new MemberAttributes { Id = id.Value, PromoteWhenReady = !wanted.IsLearner, PeerUrls = { urls } } } };
        await member.Host.ChangeConfigurationAsync(
            ConfigurationChange.Of(ConfigurationOperation.AddLearner, id, context.ToByteArray()) with { Witnesses = isWitness ? [id] : [] },
            policy with { Added = new ListedMember(id, string.Empty, urls, wanted.IsLearner, IsHealthy: false) },
            cancellationToken).ConfigureAwait(false);
    }

    private async Task UpdateAsync(MemberUpdateRequest wanted, EtcdPolicy policy, CancellationToken cancellationToken)
    {
        List<string> urls = PeerUrls.Normalize(wanted.PeerURLs);
        if (policy.WhyNotMove(new MemberId(wanted.ID), urls) is { } refusal)
        {
            throw new RpcException(MembershipErrors.Of(refusal));
        }

        var update = new MemberUpdate { Id = wanted.ID, PeerUrls = { urls } };
        await member.Host.ProposeAsync(new Command { MemberUpdate = update }.ToBuffer(), cancellationToken).ConfigureAwait(false);
    }

    private async Task PromoteAsync(ulong id, EtcdPolicy? policy, CancellationToken cancellationToken)
    {
        var change = ConfigurationChange.Of(ConfigurationOperation.Promote, new MemberId(id));
        await member.Host.ChangeConfigurationAsync(change, policy, cancellationToken).ConfigureAwait(false);
        member.Meters.LearnersPromoted.Inc();
    }

    private async Task PromoteThoseWhoCaughtUpAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(LookIntervalMs), TimeProvider.System);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                MemberStatus status = member.Host.Status;
                timer.Period = TimeSpan.FromMilliseconds(status.Role == Raft.Role.Leader && status.Configuration.Learners.Count > 0
                    ? LookIntervalMs
                    : LookIntervalWithoutLearnersMs);
                if (status.Role == Raft.Role.Leader && member.Store.Members.FirstOrDefault(waiting => IsReady(waiting, status)) is { } ready)
                {
                    await _one.WaitAsync(_stop.Token).ConfigureAwait(false);
                    try
                    {
                        await TryPromoteAsync(ready.Id, _stop.Token).ConfigureAwait(false);
                    }
                    finally
                    {
                        _one.Release();
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    /// <summary>A client that has seen a new voter start may remove another member at once, and the new one must count by then.</summary>
    private async Task PromoteBeforeRemovalAsync(ulong leaving, CancellationToken cancellationToken)
    {
        bool IsAwaited(MemberAttributes other) =>
            other.Id != leaving && HasStarted(other, member.Host.Status) && member.Host.ConnectedFor(new MemberId(other.Id)) is not null;
        for (int looks = 0; looks < LooksBeforeRemoval && member.Store.Members.FirstOrDefault(IsAwaited) is { } waiting; looks++)
        {
            if (!IsReady(waiting, member.Host.Status) || !await TryPromoteAsync(waiting.Id, cancellationToken).ConfigureAwait(false))
            {
                await Pause.ForAsync(LookIntervalMs, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Clients see it as a running voter, and it is still a learner.</summary>
    private static bool HasStarted(MemberAttributes waiting, MemberStatus status) =>
        waiting.PromoteWhenReady && waiting.Name.Length > 0 && status.Configuration.IsLearner(new MemberId(waiting.Id));

    /// <summary>It has started, answers, and lacks next to nothing.</summary>
    private static bool IsReady(MemberAttributes waiting, MemberStatus status) =>
        HasStarted(waiting, status)
        && status.Followers.FirstOrDefault(follower => follower.Id.Value == waiting.Id) is { RecentlyActive: true, State: "replicate" } progress
        && progress.LagBytes <= CaughtUpBytes;

    private async Task<bool> TryPromoteAsync(ulong id, CancellationToken cancellationToken)
    {
        try
        {
            await PromoteAsync(id, policy: null, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            // It is not safe yet, another change is under way, or another member leads now. The leader looks again.
            return false;
        }
    }

    [SuppressMessage("Security", "CA5350", Justification = "An id, not a secret: made the way etcd makes it.")]
    private ulong NewId(IEnumerable<string> urls)
    {
        // With the time in it, so that a member that comes back to an old address is another one.
        for (long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(); ; now++)
        {
            string text = string.Concat(urls.Order(StringComparer.Ordinal)) + now.ToString(CultureInfo.InvariantCulture);
            ulong id = BinaryPrimitives.ReadUInt64BigEndian(SHA1.HashData(Encoding.UTF8.GetBytes(text)));
            if (id != 0 && !member.Store.RemovedMembers.Contains(id) && !member.Host.Status.Configuration.Contains(new MemberId(id)))
            {
                return id;
            }
        }
    }
}
