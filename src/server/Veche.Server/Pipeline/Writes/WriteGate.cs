using System.Globalization;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Membership;
using Veche.Server.Services;
using Veche.Store;
using Veche.Store.Writing;

namespace Veche.Server.Writes;

/// <summary>Carries out the <see cref="WritePlan"/> of a write: from the call's metadata, else from what is set for its keys.</summary>
internal sealed class WriteGate(MemberContext member, WriteMetrics metrics, MemberDirectory directory)
{
    private const int MaxTimeoutMs = 3_600_000;

    private readonly WriteSettings _settings = new(member.Options.Profiles, member.Options.PrefixProfiles, member.Options.WriteConcern);

    /// <summary>What is counted of writes, by concern.</summary>
    public WriteMetrics Metrics => metrics;

    /// <summary>The write concern to wait for; null for the default.</summary>
    /// <exception cref="RpcException">What the client asks for makes no sense, cannot be, or cannot answer this request.</exception>
    public Write? Begin(Command command, ServerCallContext context)
    {
        string? asked = context.Asked(MetadataNames.WriteConcern);
        string? timeout = context.RequestHeaders.GetValue(MetadataNames.WriteTimeoutMs);
        Configuration configuration = member.Host.Status.Configuration;
        IReadOnlyList<WriteConcern> set = asked is null && !_settings.IsEmpty ? _settings.For(command) : [];
        bool isPlain = asked is null && timeout is null && set.Count == 0;
        bool revokes = asked is null && command.LeaseRevoke is not null && _settings.HasPrefixes;

        // With witnesses, the copies of even a plain write are counted.
        if (isPlain && !revokes && configuration.Witnesses.Count == 0)
        {
            return null;
        }

        try
        {
            WritePlan plan = asked is null ? WritePlan.Of(set, command, configuration, Places) : WritePlan.Asked(asked, command, configuration, Places);
            var terms = new ProposalTerms
            {
                Rule = plan.Rule,
                AwaitsResult = !plan.IsEarly,
                TimeoutMs = timeout is null ? null : TimeoutOf(timeout),
                RefuseWithoutLeader = !isPlain,
                AwaitsOutcome = true,
            };
            return plan.IsEarly && member.Store.WouldRefuse(command) is { } refusal
                ? throw Errors.Of(refusal)
                : new Write(plan, terms, context.ResponseTrailers) { IsUsual = isPlain && !context.SpeaksVeche(), AddsConcernsOfRevokedKeys = revokes };
        }
        catch (FormatException exception)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"veche: {exception.Message}"));
        }
    }

    /// <summary>Proposes a command, and returns its result when its concern is met.</summary>
    public async ValueTask<object?> AwaitAsync(Command command, Write write, CancellationToken cancellationToken)
    {
        if (write.Concern is not { Level: WriteLevel.Majority, Applied: false })
        {
            // So that whoever finds it in a rollback file, after any restart, knows how it had been acknowledged.
            command.WriteConcern = write.Concern.ToString();
        }

        long deadlineMs = member.Clock.NowMs + (write.Terms.TimeoutMs ?? member.Options.RequestTimeoutMs);
        CommandBuffer buffer = command.ToBuffer();
        bool outlastsAnswer = !write.Terms.AwaitsResult && buffer.Length > Replica.Start.QueueLimits.SmallCommandBytes;
        ProposalTerms terms = outlastsAnswer ? write.Terms with { TracksSettlement = true } : write.Terms;
        ProposalOutcome outcome = await member.Host.ProposeAsync(buffer, terms, cancellationToken).ConfigureAwait(false);
        write.Settled = outcome.Settled;
        await AwaitOtherRulesAsync(command, write, outcome, deadlineMs).ConfigureAwait(false);
        if (outcome.Result is StoreError error)
        {
            if (write.AddsConcernsOfRevokedKeys && error.Code == StoreErrorCode.NotFound)
            {
                write.Trailers.Add(MetadataNames.Warning, "if an earlier attempt revoked the lease, this call has not awaited the concerns of its keys");
            }

            return error;
        }

        SayWhatWitnessesStandFor(outcome, write);
        if (!write.IsUsual || write.Plan.Rule is not null)
        {
            write.Trailers.Add(MetadataNames.Reached, write.Plan.Reached(outcome.IsAcknowledged));
        }

        return outcome.Result ?? new PutResponse { Header = new ResponseHeader() };
    }

    /// <exception cref="RuleNotReachedException">For any failure: the write is committed, so a refusal would be false.</exception>
    private async ValueTask AwaitOtherRulesAsync(Command command, Write write, ProposalOutcome outcome, long deadlineMs)
    {
        try
        {
            if (write.AddsConcernsOfRevokedKeys && outcome.Result is LeaseRevokeResponse revoked)
            {
                WriteConcern[] ofKeys = _settings.Where(keys => member.Store.MayHaveRevoked(command.LeaseRevoke.ID, revoked.Header.Revision, keys));

                // In two steps, so that the reply names a concern that can never be reached.
                write.Plan = write.Plan with { Concerns = [.. write.Plan.Concerns, .. ofKeys] };
                write.Plan = WritePlan.Of(write.Plan.Concerns, command, member.Host.Status.Configuration, Places);
            }

            foreach (AckRule rule in write.Plan.Rules)
            {
                if (!rule.Equals(write.Terms.Rule))
                {
                    var terms = new ProposalTerms { Rule = rule, TimeoutMs = (int)Math.Max(1, deadlineMs - member.Clock.NowMs) };
                    await member.Host.ProposeAsync(WritePlan.Barrier().ToBuffer(), terms, CancellationToken.None).ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or RuleNotReachedException or FormatException)
        {
            (outcome.Result as IHeldResult)?.Dispose();
            throw new RuleNotReachedException(outcome);
        }
    }

    /// <summary>
    /// A commit needs a majority of votes; whoever wants it for its copies is told when there are fewer of those. What was reached is a commit all the same.
    /// </summary>
    private void SayWhatWitnessesStandFor(ProposalOutcome outcome, Write write)
    {
        if (!outcome.IsApplied || outcome.IsCopied)
        {
            return;
        }

        MemberStatus status = member.Host.Status;
        Configuration configuration = status.Configuration;
        int witnesses = configuration.Voters.Count(configuration.IsWitness);

        // What was waited for besides may have brought the copies that the commit lacked.
        int waitedFor = !outcome.IsAcknowledged ? 0 : write.Concern switch
        {
            { Level: WriteLevel.All } => configuration.Voters.Count - witnesses,
            { Level: WriteLevel.Members, Count: var count } => count,
            { Level: WriteLevel.Majority, Applied: true } => configuration.QuorumSize,
            _ => 0,
        };
        if (waitedFor >= configuration.QuorumSize || status.CopiedIndex >= outcome.Index)
        {
            return;
        }
        int known = status.Role == Raft.Role.Leader
            ? (configuration.IsVoter(member.Identity.Self) ? 1 : 0)
                + status.Followers.Count(follower =>
                    configuration.Voters.Contains(follower.Id) && !configuration.IsWitness(follower.Id) && follower.Match >= outcome.Index)
            : Math.Max(1, configuration.QuorumSize - witnesses);
        write.Trailers.Add(MetadataNames.Warning, $"committed with the vote of a witness: {known} {(known == 1 ? "copy of the data is" : "copies of the data are")} known of the {configuration.QuorumSize} of a majority");
    }

    private static int TimeoutOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int milliseconds) && milliseconds is >= 1 and <= MaxTimeoutMs
            ? milliseconds
            : throw new FormatException($"{MetadataNames.WriteTimeoutMs} must be a number of milliseconds from 1 to {MaxTimeoutMs}, not '{text}'");

    private List<Place> Places()
    {
        Dictionary<ulong, string> zones = member.Store.Members.ToDictionary(static known => known.Id, static known => known.Zone);
        return [.. directory.List().Select(listed => new Place(new MemberId(listed.ID), listed.Name, zones.GetValueOrDefault(listed.ID) ?? string.Empty))];
    }
}

/// <summary>A write under way.</summary>
/// <param name="Plan">What it waits for.</param>
/// <param name="Terms">The same for the host.</param>
/// <param name="Trailers">Of the reply.</param>
internal sealed record Write(WritePlan Plan, ProposalTerms Terms, Metadata Trailers)
{
    public WritePlan Plan { get; set; } = Plan;

    public WriteConcern Concern => Plan.Concern;

    /// <summary>It revokes a lease. Which keys that deletes is known only once it is applied.</summary>
    public bool AddsConcernsOfRevokedKeys { get; init; }

    /// <summary>Nobody has asked for anything: the answer is etcd's, but for a warning where there is need of one.</summary>
    public bool IsUsual { get; init; }

    /// <inheritdoc cref="ProposalOutcome.Settled"/>
    public Task? Settled { get; set; }

    /// <summary>Tells the client how far a failed write has come.</summary>
    public void SayFailed(Exception exception)
    {
        switch (exception)
        {
            case RuleNotReachedException { Outcome.Result: not StoreError }:
                Trailers.Add(MetadataNames.Reached, Plan.Commit);
                Trailers.Add(MetadataNames.Warning, $"the write is committed and takes effect; {Plan.Text} was not reached in time");
                break;
            case OutcomeUnknownException:
                Trailers.Add(MetadataNames.Reached, "none");
                Trailers.Add(MetadataNames.Warning, "outcome unknown: the write may or may not take effect");
                break;
            case RefusedException:
                Trailers.Add(MetadataNames.Reached, "refused");
                break;
        }
    }
}
