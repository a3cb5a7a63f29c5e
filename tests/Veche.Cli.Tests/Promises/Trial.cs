using Grpc.Core;
using Veche.Api;
using Veche.Checking;
using Veche.Checking.Revisions;
using Veche.Checking.Sessions;
using Veche.Client;

namespace Veche.Cli.Tests.Promises;

/// <summary>
/// Makes every kind of call in every way at once, while members are behind. A write that is answered then must be at those members, and a read must show
/// what was written before it.
/// </summary>
internal sealed class Trial(Promise promise, Choice choice, Incident incident, bool isControl)
{
    private readonly string[] _concerns = (isControl ? promise.Weaker : promise.Concern).Split(' ');
    private readonly Dictionary<Call, Task<Answer>> _answers = [];
    private readonly Dictionary<Call, string> _violations = [];

    /// <summary>By request, the .NET client names only one concern, and the command line names one only for keys.</summary>
    public Call[] Calls { get; } =
    [
        .. from kind in promise.KindsFor(choice)
           from way in Enum.GetValues<Way>()
           where choice != Choice.Request || way != Way.Client || !promise.Concern.Contains(' ', StringComparison.Ordinal)
           where choice != Choice.Request || way != Way.CommandLine || kind is not (Kind.Revoke or Kind.Grant or Kind.AddRole)
           select new Call(kind, way),
    ];

    /// <summary>Returns the calls for which the promise was broken, and how.</summary>
    public async Task<Dictionary<Call, string>> RunAsync()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync([.. Flags()]);
        TestMember asked = cluster.Members[promise.Asked - 1];
        await using Ways ways = await Ways.OpenAsync(asked);
        using IDisposable report = TimeLimit.Report(() =>
            $"control: {isControl}; unanswered: {string.Join(' ', _answers.Where(static call => !call.Value.IsCompleted).Select(static call => call.Key.Key))}");
        await (promise.IsRead ? ReadAsync(cluster, asked, ways) : WriteAsync(cluster, asked, ways));
        return _violations;
    }

    private IEnumerable<string> Flags() => (choice, promise.IsRead) switch
    {
        // The settings that the choice must override are the weaker ones.
        (Choice.Request, false) => [$"--veche-write-concern={promise.Weaker}"],
        (Choice.Prefix, false) => [.. _concerns.Select(static concern => $"--veche-prefix-profile=p/={concern}"), "--veche-prefix-profile=other=leader"],
        (Choice.Default, false) => [.. _concerns.Select(static concern => $"--veche-profile=chosen={concern}"), "--veche-write-concern=chosen"],
        (Choice.Request, true) => ["--veche-read-concern=stale", .. Drift()],
        (Choice.Prefix, true) => [$"--veche-read-rules=p/={_concerns[0]}", "--veche-read-rules=other=stale", "--veche-read-concern=stale", .. Drift()],
        _ => [$"--veche-read-concern={_concerns[0]}", .. Drift()],
    };

    private string[] Drift() => promise.Concern == "lease" ? ["--veche-lease-clock-drift-ms=50"] : [];

    private async Task WriteAsync(TestCluster cluster, TestMember asked, Ways ways)
    {
        foreach (Call call in Calls.Where(static call => call.Kind is Kind.Delete or Kind.Revoke))
        {
            await cluster.Client.Leases.TryGrantAsync(call.Lease, Never);
            await cluster.Client.CommitAsync(new Transaction().Then(Operation.Put(call.Key, "v").WithLease(call.Lease)));
        }

        await cluster.SettleAsync();
        var settings = new CallSettings { WriteConcern = choice == Choice.Request ? ConcernCluster.WriteConcernOf(_concerns[0]) : null };
        using var client = new VecheClient(Clusters.ClientOptions(asked.Endpoint) with { Defaults = settings });
        using var obstacle = new Obstacle(
            promise.Behind.Select(number => cluster.Members[number - 1]), promise.Concern.EndsWith("+applied", StringComparison.Ordinal));
        await SendAsync(ways, client, choice == Choice.Request ? [new(MetadataNames.WriteConcern, string.Join(',', _concerns))] : []);
        await UntilAsync(() => !promise.Commits || Calls.All(call => ChangesAt(asked, call).Length > 0 || _answers[call].IsCompleted));

        // While the obstacle stands, m3 has a write exactly if the members have it that the concern waits for.
        await RunIncidentAsync(cluster, asked, obstacle, () => JudgeWrites(cluster.Members[2]));
        if (!isControl && !promise.IsEarly)
        {
            await cluster.SettleAsync();
            cluster.Members.ToList().ForEach(JudgeWrites);
        }

        foreach ((Call call, Answer answer) in Answered().Where(static one => one.Answer.Outcome != Outcome.Done))
        {
            Assert.False(answer.Outcome == Outcome.NothingChanged && ChangesAt(asked, call).Length > 0, $"{call.Key} took effect after: {answer.Text}");
            Assert.False(promise.Commits && incident != Incident.Cut, $"{call.Key} could have been kept, and failed: {answer.Text}");
        }
    }

    private async Task ReadAsync(TestCluster cluster, TestMember asked, Ways ways)
    {
        // The member learns the age of its state.
        long before = (await new KV.KVClient(ways.ChannelOf(Way.Grpc))
            .RangeAsync(new RangeRequest { Key = B("other") }, [new(MetadataNames.ReadConcern, "linearizable")])).Header.Revision;

        // This client writes at the leader, and reads at its first endpoint.
        var settings = new CallSettings { ReadConcern = choice == Choice.Request ? ConcernCluster.ReadConcernOf(_concerns[0]) : null };
        using var client = new VecheClient(Clusters.ClientOptions(asked.Endpoint, cluster.Endpoints[0]) with { Defaults = settings });
        await UntilAsync(async () => await client.FindLeaderAsync() is not null);
        using var obstacle = new Obstacle([asked], stopsApplying: incident is Incident.Lag or Incident.HandOver);
        ReplyInfo written = (await client.CommitAsync(new Transaction().Then([.. Calls.Select(static call => Operation.Put(call.Key, "v"))]))).Info;
        await client.PutAsync("other", "the one revision that a bounded read may lack");
        await asked.AdvanceAsync(TimeSpan.FromMilliseconds(101));

        Metadata headers = choice == Choice.Request ? [new(MetadataNames.ReadConcern, _concerns[0])] : [];
        await SendAsync(ways, client, _concerns[0] is "session" or "causal" ? [.. headers, new(MetadataNames.After, written.Token!)] : headers);
        await RunIncidentAsync(cluster, asked, obstacle, static () => { });
        foreach ((Call call, Answer answer) in Answered())
        {
            Assert.True(answer.Outcome == Outcome.Done || incident is Incident.Cut or Incident.Kill, $"{call.Key} failed: {answer.Text}");
            if (answer.Outcome == Outcome.Done)
            {
                Note(call, SessionChecker.Check([new(0, IsWrite: true, written.Revision), new(0, IsWrite: false, answer.Found ? written.Revision : before)]));
            }
        }
    }

    private async Task SendAsync(Ways ways, VecheClient client, Metadata headers)
    {
        int before = promise.Commits || isControl ? 0 : await ways.CountCallsAsync();
        foreach (Call call in Calls)
        {
            _answers[call] = call.Way == Way.Client ? Ways.SendAsync(call, client) : ways.SendAsync(call, headers);
        }

        await UntilAsync(async () => promise.Commits || isControl || await ways.CountCallsAsync() + Answered().Count() >= before + Calls.Length);
    }

    /// <summary>The control is answered while the obstacle stands, and so before any incident.</summary>
    private async Task RunIncidentAsync(TestCluster cluster, TestMember asked, Obstacle obstacle, Action judgeWhileBehind)
    {
        bool hasQuorum = promise.Commits || promise.IsRead;
        await (incident switch
        {
            _ when isControl => Task.WhenAll(_answers.Values),

            // The .NET client and the command line retry a refusal until the obstacle is gone.
            Incident.Cut => asked.AdvanceUntilAsync(() =>
                _answers.All(call => call.Value.IsCompleted || (!promise.Commits && call.Key.Way is Way.Client or Way.CommandLine))),
            Incident.HandOver when hasQuorum => cluster.ElectAsync(cluster.Members[1]),
            _ => Task.CompletedTask,
        });
        judgeWhileBehind();
        await (incident == Incident.Kill && !isControl ? obstacle.KillAndRestartAsync(cluster.Members[0]) : Task.CompletedTask);
        obstacle.Dispose();
        if (incident == Incident.HandOver && !isControl && !hasQuorum)
        {
            // The two that were cut off may hold their own election, which would make a hand-over fail.
            await cluster.SettleAsync();
            await cluster.ElectAsync(cluster.Members[2]);
        }

        // A write that was sent into the cut may be lost, and then ends at its deadline.
        Task answered = Task.WhenAll(_answers.Values);
        await (hasQuorum || isControl ? Task.CompletedTask : cluster.SettleAsync());
        await asked.AdvanceUntilAsync(() => hasQuorum || answered.IsCompleted);
        await answered;
    }

    private IEnumerable<(Call Call, Answer Answer)> Answered() =>
        _answers.Where(static call => call.Value.IsCompleted).Select(static call => (call.Key, call.Value.Result));

    private void JudgeWrites(TestMember member)
    {
        foreach ((Call call, _) in Answered().Where(static one => one.Answer.Outcome == Outcome.Done))
        {
            Note(call, AcknowledgedWrites.Check([Change(call, times: 1)], ChangesAt(member, call)));
        }
    }

    private void Note(Call call, CheckReport report)
    {
        if (report.Violations is [{ } first, ..])
        {
            _violations.TryAdd(call, $"{call.Key}: {first}");
        }
    }

    private static StoredChange[] ChangesAt(TestMember member, Call call)
    {
        Store.KeyValueStore store = member.Server.Member.Store;
        long version = store.Range(new RangeRequest { Key = B(call.Key) }).Kvs.Sum(static found => found.Version);
        long times = call.Kind switch
        {
            Kind.Delete or Kind.Revoke => 1 - version,
            Kind.Grant => store.Leases().Count(lease => lease.TtlSeconds == call.TtlSeconds),
            Kind.AddRole => store.Auth.Roles.ContainsKey(call.Key) ? 1 : 0,
            _ => version,
        };
        return times == 0 ? [] : [Change(call, times)];
    }

    /// <summary>Without a revision, which leases, roles and early answers lack. Each call has its own key.</summary>
    private static StoredChange Change(Call call, long times) => new(0, call.Key, $"applied {times}x");
}
