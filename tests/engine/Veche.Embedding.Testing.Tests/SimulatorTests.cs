using System.Text.Json;
using static Veche.Embedding.Testing.SimulationFailure;
using static Veche.Embedding.Testing.Tests.Simulations;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Replays, reports, and simulations that are set up wrongly.</summary>
public sealed class SimulatorTests : IDisposable
{
    private readonly DirectoryInfo _reports = Directory.CreateTempSubdirectory("veche-reports-");

    public void Dispose() => _reports.Delete(recursive: true);

    [Fact]
    public void A_seed_fails_in_the_same_way_when_it_is_replayed()
    {
        Simulator<Account> simulator = OfAccount<Account>()
            .CommandsPerCluster(20)
            .Invariant("stays small", static account => account.GetBalance() < 1200)
            .ReportTo(_reports.FullName);
        SimulationFailedException found = simulator.Fails(BrokenInvariant);
        Assert.True(found.Seed > 1, "The first seed would also fail in a replay that ignores its argument.");
        Assert.Contains($"Replay({found.Seed})", found.Message, StringComparison.Ordinal);
        string report = File.ReadAllText(found.ReportPath!);

        SimulationFailedException again = Assert.Throws<SimulationFailedException>(() => simulator.Replay(found.Seed!.Value));
        Assert.Equal(found.Message, again.Message);
        Assert.Equal(report, File.ReadAllText(again.ReportPath!));
    }

    [Fact]
    public void A_report_has_the_run_and_keeps_the_users_text_as_text()
    {
        const string Name = "</script><b>{{run}} #1";
        SimulationFailedException failed =
            OfAccount<Account>().Invariant(Name, static account => account.GetBalance() < 500).ReportTo(_reports.FullName).Fails(BrokenInvariant);

        Assert.Equal(_reports.FullName, Path.GetDirectoryName(failed.ReportPath));
        string page = File.ReadAllText(failed.ReportPath!);
        Assert.DoesNotContain("<b>", page, StringComparison.Ordinal);
        JsonElement run = JsonElement.Parse(page.Split("id=\"run\">")[1].Split("</script>")[0]);
        Assert.Contains(Name, run.GetProperty("violation").GetProperty("property").GetString(), StringComparison.Ordinal);
        Assert.Contains(failed.History[^1], run.GetProperty("violation").GetProperty("explanation").GetString(), StringComparison.Ordinal);
        Assert.True(run.GetProperty("events").GetArrayLength() > 100);
    }

    [Fact]
    public void A_replay_that_passes_writes_a_report_and_a_run_does_not()
    {
        Simulator<Account> simulator = OfAccount<Account>().ReportTo(_reports.FullName);
        Assert.Null(simulator.Run(seeds: 2).ReportPath);
        Assert.Empty(_reports.GetFiles());
        Assert.Equal(simulator.Replay(2).ReportPath, Assert.Single(_reports.GetFiles()).FullName);
    }

    [Fact]
    public void A_report_that_cannot_be_written_does_not_hide_the_failure()
    {
        string file = Path.Combine(_reports.FullName, "file");
        File.WriteAllText(file, string.Empty);
        Assert.Null(OfAccount<Account>().Invariant("never", static _ => false).ReportTo(file).Fails(BrokenInvariant, "Report: not written").ReportPath);
    }

    [Fact]
    public void An_assertion_in_an_invariant_is_shown() => OfAccount<Account>()
        .Invariant("asserted", static account =>
        {
            Assert.Equal(0, account.GetBalance());
            return true;
        })
        .Fails(BrokenInvariant, "Assert.Equal() Failure");

    [Fact]
    public void A_generator_that_throws_is_named() => Simulator.For(static () => new Account())
        .Commands(static client => client.Pick<int>(), Account.Encode)
        .Fails(SimulationFailure.Exception, "the generator threw ArgumentException", "nothing to pick from. (Parameter 'choices')\n\nReplay");

    [Fact]
    public void A_run_without_commands_is_inconclusive() =>
        AssertInconclusive("no command was committed", () => Simulator.For(static () => new Account()).Commands(static _ => (byte[]?)null).Run(seeds: 3));

    [Fact]
    public void A_run_without_faults_is_inconclusive() =>
        AssertInconclusive("no fault happened", () => OfAccount<Account>().CommandsPerCluster(1).Run(seeds: 1));

    [Fact]
    public void A_run_whose_commands_are_all_rejected_is_inconclusive() =>
        AssertInconclusive("no command changed the state",
            () => Simulator.For(static () => new Warehouse()).Commands(static _ => new Reserve("apple", 1)).Run(seeds: 3));

    [Fact]
    public void Mistakes_in_the_setup_say_what_to_do()
    {
        var shared = new Account();
        Assert.Contains("new Account", Refusal(() => Simulator.For(() => shared).Commands(static _ => 1, Account.Encode).Run()), StringComparison.Ordinal);
        Assert.Contains("Commands(", Refusal(() => Simulator.For(static () => new Account()).Run()), StringComparison.Ordinal);
        Assert.Contains("encodes", Refusal(() => Simulator.For(static () => new Account()).Commands(static _ => new ShipNext())), StringComparison.Ordinal);
        Assert.Contains("one generator", Refusal(() => OfAccount<Account>().Commands(static _ => [1])), StringComparison.Ordinal);
        Assert.Contains("member.Directory", Refusal(() => OfCounter(_ => new FileCounter(_reports.FullName)).Run()), StringComparison.Ordinal);
        Assert.Throws<FormatException>(() => OfCounter(static _ => throw new FormatException()).Run());
        Assert.Throws<ArgumentOutOfRangeException>(() => OfAccount<Account>().Run(seeds: 0));
        Assert.Throws<OperationCanceledException>(() => OfAccount<Account>().Run(cancellationToken: new CancellationToken(canceled: true)));
    }

    [Fact]
    public void The_package_brings_neither_the_store_nor_a_test_framework()
    {
        string[] files = [.. new DirectoryInfo(AppContext.BaseDirectory).GetFiles("*.dll").Select(static file => file.Name)];
        Assert.Contains("Veche.Replica.dll", files);
        Assert.DoesNotContain(files, static name =>
            name.Split('.')[0] is "RocksDbSharp" or "Grpc" or "Google" || name is "Veche.Store.dll" or "Veche.Simulation.dll");
        Assert.DoesNotContain(typeof(Simulator).Assembly.GetReferencedAssemblies(), static name => name.Name!.StartsWith("xunit", StringComparison.Ordinal));
    }

    private static string Refusal(Func<object> setUp) => Assert.Throws<InvalidOperationException>(setUp).Message;

    private static void AssertInconclusive(string reason, Func<SimulationSummary> run)
    {
        SimulationFailedException failed = Assert.Throws<SimulationFailedException>(run);
        Assert.Equal(Inconclusive, failed.Failure);
        Assert.Contains(reason, failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_may_be_larger_than_a_segment_of_the_simulated_log()
    {
        SimulationSummary summary = Simulator.For(static () => new Account())
            .Commands(static client => client.Random.Next(1, 100), static amount => [.. Account.Encode(amount), .. new byte[amount * 1000]])
            .Run(seeds: 3, cancellationToken: TestContext.Current.CancellationToken);
        Assert.True(summary is { Commands: > 100, Crashes: > 0 }, summary.ToString());
    }
}
