using System.Globalization;
using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Programs;

/// <summary>
/// A seed draws a program of calls, which three members run. <c>VECHE_PROGRAM_SEEDS</c> sets how many seeds run, and <c>VECHE_FIRST_SEED</c> the first.
/// </summary>
public sealed class ProgramTests(ITestOutputHelper output)
{
    /// <summary>A blob of zeros was never written.</summary>
    private const string StoredIds = "SELECT id FROM t WHERE b IS NOT zeroblob(5000) ORDER BY id";

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(GeneratedSqlTests.Setting("VECHE_FIRST_SEED", 1), GeneratedSqlTests.Setting("VECHE_PROGRAM_SEEDS", 2))];

    /// <summary>Some calls take 15 s by their member's clock, while another member wants to write.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public async Task Without_faults_each_call_has_the_outcome_of_a_plain_file(int seed)
    {
        var random = new Random(seed);
        var calls = new Calls(random);
        await using var plain = new PlainProcesses(seed);
        await using Site replicated = await Site.OnMembersAsync(namesVfs: seed % 4 != 0);
        for (int number = 0; number < 40; number++)
        {
            int nextMigration = NextMigration(await IdsAsync(plain.Site, 1));
            var step = Step.Draw(calls, random, nextMigration);
            output.WriteLine($"at {step.At}: {step.Call.Text}{(step.Rival is null ? "" : $"; slow beside {step.Rival.Text}")}");
            Assert.Equal(await plain.RunAsync(step, nextMigration), await RunAsync(replicated, step.Call, step.At, step.Rival));
            Assert.Equal(await IdsAsync(plain.Site, 1), await IdsAsync(replicated, step.Reader));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task With_faults_what_returned_is_stored_and_current_and_what_had_no_effect_is_not_stored(int seed)
    {
        var random = new Random(seed);
        var calls = new Calls(random);
        await using Site site = await Site.OnMembersAsync(namesVfs: seed % 4 != 0);
        Databases members = site.Members!;
        List<long> stored = [];
        for (int step = 0; step < 20; step++)
        {
            (Call call, int at, Call rival) = (calls.Draw(NextMigration(stored)), random.Next(1, 4), calls.Insert());
            string fault = random.GetItems(["none", "restart", "cut before", "pause before", "cut midway", "pause midway"], 1)[0];
            fault = fault.EndsWith("midway", StringComparison.Ordinal) && !call.Holds ? "cut before" : fault;

            // A migration waits for a majority for as long as it takes.
            fault = call.Stores < 0 && fault == "cut before" ? "pause before" : fault;
            output.WriteLine($"at {at}, {fault}: {call.Text}");
            List<long> acknowledged = [.. stored];
            async Task LoseTurnAsync()
            {
                members.CutOff(at);
                await members.RevokeAsync(Other(at), rival.RunAsync(site, Other(at)));
                stored.Add(rival.Stores!.Value);
            }

            await (fault == "restart" ? members.Cluster.RestartAsync(at) : members.TakeTurnAsync(at));
            var struck = new TaskCompletionSource();
            site.Midway = () => fault.EndsWith("midway", StringComparison.Ordinal) ? LoseTurnAsync().ContinueWith(struck.SetFromTask, TaskScheduler.Default) : Task.CompletedTask;
            if (fault.EndsWith("before", StringComparison.Ordinal))
            {
                await LoseTurnAsync();
                acknowledged = [.. stored];
                struck.SetResult();
            }

            Task<string?> running = call.RunAsync(site, at);
            await Task.WhenAny(running, struck.Task);
            if (fault.StartsWith("cut", StringComparison.Ordinal))
            {
                await members.TimeOutAsync(at, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }

            // A member that was paused has the time at which it stopped, and hears of the others only later.
            members.Heal();
            string outcome = await Call.OutcomeAsync(running);
            output.WriteLine($"    {outcome}");
            await (struck.Task.IsCompleted ? struck.Task : Task.CompletedTask);
            await members.Cluster.ConnectedAsync();
            await members.HostOf(at).ReadBarrierAsync();
            await members.RevokeAsync(Other(at), members.TakeTurnAsync(Other(at)));
            List<long> found = await IdsAsync(site, Other(at));
            bool mayBeStored = outcome == Error(CommitUnknownException.Code) || (call.Stores < 0 && outcome != "cancelled");
            if (call.Stores is { } id && (running.IsCompletedSuccessfully || (mayBeStored && found.Contains(id))))
            {
                stored.Add(id);
            }

            Assert.Equal(stored.Order(), found);
            Assert.True(fault is not ("none" or "restart") || outcome != Error(TransactionFailedException.Code), "a call failed without a fault");
            Assert.Empty(running.IsCompletedSuccessfully && await running is { } read ? acknowledged.Except(Parse(read)) : []);
        }
    }

    private static int Other(int at) => (at % 3) + 1;

    private static int NextMigration(List<long> ids) => 1 + ids.Count(static id => id < 0);

    private static string Error(int code) => $"error {code}";

    private static List<long> Parse(string ids) =>
        [.. ids.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static id => long.Parse(id, CultureInfo.InvariantCulture))];

    private static Task<List<long>> IdsAsync(Site site, int at) => Sql.OnThread(() =>
    {
        using SqliteConnection connection = Sql.Open(site.ConnectionString(at));
        return Parse(connection.Run(StoredIds));
    });

    private static async Task<string> RunAsync(Site site, Call call, int at, Call? rival)
    {
        Task<string?> waiting = Task.FromResult<string?>(null);
        site.Midway = async () =>
        {
            waiting = rival?.RunAsync(site, Other(at)) ?? waiting;
            if (rival is not null && site.Members is { } members)
            {
                await UntilAsync(() => members.StateOf(at).Writers.Length > 1);
                await members.SpendAsync(at, TimeSpan.FromSeconds(15));
            }
        };
        return $"{await Call.OutcomeAsync(call.RunAsync(site, at))}; {await Call.OutcomeAsync(waiting)}";
    }
}
