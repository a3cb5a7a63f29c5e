using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Values;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Tracing;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>One attempt to have a request applied.</summary>
internal sealed record Proposal(Request Request, int Attempt, Action<Outcome, ReferenceEntry?> End);

/// <summary>The clients. Each proposes one command after the other, at any member, until the cluster has had its number of them.</summary>
internal sealed class Workload(UserScenario world, Operator person)
{
    private const int MaxAttempts = 6;

    private readonly Dictionary<(MemberId Origin, long Sequence), Proposal> _proposals = [];
    private int _requests;
    private int _clientsDone;

    public bool IsDone => _clientsDone == world.Plan.Clients;

    public long LastCommandNs { get; private set; }

    /// <summary>Null for an entry that no client has proposed.</summary>
    public Proposal? ProposalOf(Entry entry) => entry.Kind == EntryKind.Command && CommandHeader.TryRead(entry.Data, out MemberId origin, out long sequence, out _)
        ? _proposals.GetValueOrDefault((origin, sequence))
        : null;

    public void Start()
    {
        foreach (int client in Enumerable.Range(0, world.Plan.Clients))
        {
            // About when the first leader is elected.
            AtAnyMember(world.DrawNs(ClusterPlan.ElectionTimeoutMs, 2 * ClusterPlan.ElectionTimeoutMs), member => Begin(client, member));
        }
    }

    private void Begin(int client, Member member)
    {
        if (_requests == world.Subject.CommandsPerCluster)
        {
            _clientsDone++;
            return;
        }

        LastCommandNs = world.NowNs;
        var request = new Request(++_requests, client, world.Random.Below(int.MaxValue), ClockOf(client));
        request.Command = world.Execution.Generate(member.Number, request);
        if (request.Command is null)
        {
            Think(client);
        }
        else
        {
            Propose(request, member, attempt: 0);
        }

        person.MaybeInject();
        if (world.Subject.CreateUpgraded is not null && _requests == (world.Subject.CommandsPerCluster / 3) + 1)
        {
            person.Deploy();
        }
    }

    private DateTimeOffset ClockOf(int client)
    {
        const long SkewNsPerClient = 3_000_000;
        ReadOnlySpan<int> offsetsInMinutes = [330, -480, 0, 60, 765];
        long nowNs = (world.NowNs + (client * SkewNsPerClient)) / world.Plan.ClockResolutionNs * world.Plan.ClockResolutionNs;
        return Request.Epoch
            .AddTicks((long)((double)nowNs * world.Plan.ClockSpeed / TimeSpan.NanosecondsPerTick))
            .ToOffset(TimeSpan.FromMinutes(world.Plan.HasTimeZones ? offsetsInMinutes[client % offsetsInMinutes.Length] : 0));
    }

    private void Propose(Request request, Member member, int attempt)
    {
        long callNs = world.NowNs;
        var proposal = new Proposal(request, attempt, (outcome, applied) =>
        {
            outcome = outcome == Outcome.Done && world.Random.Chance(world.Plan.ReplyLoss) ? Outcome.Unknown : outcome;
            long endNs = world.NowNs;
            world.Trace!.Add(endNs, TraceKind.Operation, () => new TraceEvent
            {
                TimeNs = endNs,
                Kind = TraceKind.Operation,
                Member = member.Number,
                Client = request.Client,
                CallNs = callNs,
                Outcome = outcome,
                Text = $"{(attempt > 0 ? "retry of " : string.Empty)}{(applied is null ? string.Empty : $"#{applied.Number} ")}"
                    + $"{ValueCopier.Fields(request.Command)} -> "
                    + (outcome == Outcome.Done ? $"{applied!.ResultValue}" : outcome == Outcome.Refused ? "refused" : "outcome unknown"),
            });
            Continue(request, attempt, outcome);
        });
        long sequence = member.Propose(proposal, world.Subject.Encode(world.Execution.Reference.Machine, request.Command!, request, attempt));
        _proposals.Add((member.Id, sequence), proposal);
    }

    private void Continue(Request request, int attempt, Outcome outcome)
    {
        bool retries = outcome == Outcome.Refused || (outcome == Outcome.Unknown && (world.Subject.IsTyped || world.Subject.RetriesBlindly));
        if (retries && attempt + 1 < MaxAttempts)
        {
            AtAnyMember(world.DrawNs(1, 50), member => Propose(request, member, attempt + 1));
        }
        else
        {
            Think(request.Client);
        }
    }

    private void Think(int client) => AtAnyMember(world.DrawNs(0, 2 * world.Plan.ThinkMs), member => Begin(client, member));

    /// <summary>While all members are down, the client waits.</summary>
    private void AtAnyMember(long delayNs, Action<Member> action) => world.Later(delayNs, () =>
    {
        if (world.Running is [_, ..] running)
        {
            action((Member)world.Random.Pick(running).Application);
        }
        else
        {
            AtAnyMember(world.DrawNs(20, 50), action);
        }
    });
}
