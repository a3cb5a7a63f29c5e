using Google.Protobuf;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;

namespace Veche.Server.Standby;

/// <summary>
/// Members tell each other what only each one knows: its disk and quota, its credentials for the other cluster, and the gateways that poll it.
/// </summary>
internal sealed class Readiness(MemberContext member, Sources sources)
{
    /// <summary>First byte of the question. Behind it: the cluster to call, or nothing.</summary>
    public const byte CallKind = 93;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    private readonly MemberDirectory _directory = new(member);

    /// <summary>Asks every voter that holds data.</summary>
    /// <param name="remote">The cluster that each is to call; null for none.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    public async Task<Dictionary<MemberId, MemberReadiness>> AskAllAsync(RemoteCluster? remote, CancellationToken cancellationToken)
    {
        Configuration members = member.Host.Status.Configuration;
        byte[] question = [CallKind, .. remote?.ToByteArray() ?? []];
        using Deadline limit = member.Clock.Limit(remote is null ? AnswerTimeout : AnswerTimeout + Sources.ProbeTimeout, cancellationToken);
        return (await Task.WhenAll(members.Voters.Where(id => !members.IsWitness(id)).Select(async id =>
        {
            MemberReadiness answer;
            try
            {
                answer = MemberReadiness.Parser.ParseFrom((await (id == member.Identity.Self
                    ? AnswerAsync(question, limit.Token)
                    : member.Host.CallAsync(id, question, limit.Token)).ConfigureAwait(false)).Span);
            }
            catch (Exception exception) when (exception is RefusedException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                answer = new MemberReadiness { IsUnknown = true };
            }

            answer.Name = _directory.NameOf(id);
            return (id, answer);
        })).ConfigureAwait(false)).ToDictionary();
    }

    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> question, CancellationToken cancellationToken)
    {
        if (!member.IsServing)
        {
            throw new RefusedException(RefusalReason.Unreachable, "this member is about to start");
        }

        RemoteCluster remote = RemoteCluster.Parser.ParseFrom(question.Span[1..]);
        return new MemberReadiness
        {
            CallProblem = (await sources.ProbeAsync(remote, then: null, cancellationToken).ConfigureAwait(false)).Problem,
            WriteProblem = member.Health.WhyFails(HealthCheck.Promotion) ?? string.Empty,
            Gateways = { member.Gateways.Current() },
        }.ToByteArray();
    }
}
