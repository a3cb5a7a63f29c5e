using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Reports;
using Veche.Embedding.Testing.Values;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>One attempt to have a request applied. The first outcome counts, and later ones are dropped.</summary>
internal sealed class Proposal(Request request, int attempt, long sequence, ReadOnlyMemory<byte> data, long deadlineNs, Action<Outcome, ReferenceEntry?> ended)
{
    private bool _hasEnded;

    public Request Request => request;

    public int Attempt => attempt;

    public long Sequence => sequence;

    public ReadOnlyMemory<byte> Data => data;

    public long DeadlineNs => deadlineNs;

    public void End(Outcome outcome, ReferenceEntry? applied = null)
    {
        if (!_hasEnded)
        {
            _hasEnded = true;
            ended(outcome, applied);
        }
    }
}

/// <summary>The clients. Each proposes one command after the other, at any member, until the cluster has had its number of them.</summary>
internal sealed class Workload(Cluster cluster, FaultInjector faults)
{
    private const int MaxAttempts = 6;

    private readonly Dictionary<long, Proposal> _proposals = [];
    private int _requests;
    private int _clientsDone;

    public bool IsDone => _clientsDone == cluster.Plan.Clients;

    public long LastCommandNs { get; private set; }

    /// <summary>0 for an entry that is not a command.</summary>
    public static long SequenceOf(Entry entry) =>
        entry.Kind == EntryKind.Command && CommandHeader.TryRead(entry.Data, out _, out long sequence, out _) ? sequence : 0;

    public Proposal? ProposalOf(Entry entry) => _proposals.GetValueOrDefault(SequenceOf(entry));

    public void Start()
    {
        foreach (int client in Enumerable.Range(0, cluster.Plan.Clients))
        {
            // About when the first leader is elected.
            AtAnyMember(cluster.In(ClusterPlan.ElectionTimeoutMs, 2 * ClusterPlan.ElectionTimeoutMs), member => Begin(client, member));
        }
    }

    private void Begin(int client, Member member)
    {
        if (_requests == cluster.Subject.CommandsPerCluster)
        {
            _clientsDone++;
            return;
        }

        LastCommandNs = cluster.NowNs;
        var request = new Request(++_requests, client, cluster.Random.Next(), ClockOf(client));
        request.Command = cluster.Execution.Generate(member.Number, request);
        if (request.Command is null)
        {
            Think(client);
        }
        else
        {
            Propose(request, member, attempt: 0);
        }

        faults.MaybeInject();
        if (cluster.Subject.CreateUpgraded is not null && _requests == (cluster.Subject.CommandsPerCluster / 3) + 1)
        {
            faults.Deploy();
        }
    }

    private DateTimeOffset ClockOf(int client)
    {
        const long SkewNsPerClient = 3_000_000;
        ReadOnlySpan<int> offsetsInMinutes = [330, -480, 0, 60, 765];
        long nowNs = (cluster.NowNs + (client * SkewNsPerClient)) / cluster.Plan.ClockResolutionNs * cluster.Plan.ClockResolutionNs;
        return Request.Epoch
            .AddTicks((long)((double)nowNs * cluster.Plan.ClockSpeed / TimeSpan.NanosecondsPerTick))
            .ToOffset(TimeSpan.FromMinutes(cluster.Plan.HasTimeZones ? offsetsInMinutes[client % offsetsInMinutes.Length] : 0));
    }

    private void Propose(Request request, Member member, int attempt)
    {
        long callNs = cluster.NowNs;
        long deadlineNs = cluster.In(ClusterPlan.RequestTimeoutMs, ClusterPlan.RequestTimeoutMs);
        ReadOnlyMemory<byte> data = cluster.Subject.Encode(cluster.Execution.Reference.Machine, request.Command!, request, attempt);
        var proposal = new Proposal(request, attempt, cluster.NextNumber(), data, deadlineNs, (outcome, applied) =>
        {
            outcome = outcome == Outcome.Done && cluster.Chance(cluster.Plan.ReplyLoss) ? Outcome.Unknown : outcome;
            cluster.Trace.Operation(callNs, cluster.NowNs, request.Client, member.Number, outcome, () =>
                $"{(attempt > 0 ? "retry of " : string.Empty)}{(applied is null ? string.Empty : $"#{applied.Number} ")}"
                + $"{ValueCopier.Fields(request.Command)} -> "
                + (outcome == Outcome.Done ? $"{applied!.ResultValue}" : outcome == Outcome.Refused ? "refused" : "outcome unknown"));
            Continue(request, attempt, outcome);
        });
        _proposals.Add(proposal.Sequence, proposal);
        member.Propose(proposal);

        // Just after the member's own deadline, at which it refuses what it has not sent.
        cluster.At(deadlineNs + 1, () => proposal.End(Outcome.Unknown));
    }

    private void Continue(Request request, int attempt, Outcome outcome)
    {
        bool retries = outcome == Outcome.Refused || (outcome == Outcome.Unknown && (cluster.Subject.IsTyped || cluster.Subject.RetriesBlindly));
        if (retries && attempt + 1 < MaxAttempts)
        {
            AtAnyMember(cluster.In(1, 50), member => Propose(request, member, attempt + 1));
        }
        else
        {
            Think(request.Client);
        }
    }

    private void Think(int client) => AtAnyMember(cluster.In(0, 2 * cluster.Plan.ThinkMs), member => Begin(client, member));

    /// <summary>While all members are down, the client waits.</summary>
    private void AtAnyMember(long timeNs, Action<Member> action) => cluster.At(timeNs, () =>
    {
        if (cluster.Running is [_, ..] running)
        {
            action(cluster.Pick(running));
        }
        else
        {
            AtAnyMember(cluster.In(20, 50), action);
        }
    });
}
