using System.Diagnostics;

namespace Veche.Testing.Tests;

/// <summary>The time limit that every test of the repository has.</summary>
[Trait("Category", "Slow")]
public sealed class TimeLimitTests
{
    private const string Hangs = "VECHE_TEST_HANGS";

    [Fact]
    public async Task A_hang_names_the_test_its_condition_and_the_members()
    {
        if (Environment.GetEnvironmentVariable(Hangs) is not null)
        {
            await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 2 });
            await UntilAsync(() => cluster.Leader is not null);
        }

        var start = new ProcessStartInfo("dotnet", [typeof(TimeLimitTests).Assembly.Location, "--filter-class", typeof(TimeLimitTests).FullName!])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { [Hangs] = "1", ["VECHE_TEST_SECONDS"] = "10" },
        };
        using Process process = Process.Start(start)!;
        string[] said = await Task.WhenAll(process.StandardError.ReadToEndAsync(), process.StandardOutput.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.Equal(124, process.ExitCode);
        Assert.Contains($"{nameof(A_hang_names_the_test_its_condition_and_the_members)} hangs", said[0], StringComparison.Ordinal);
        Assert.Contains("until () => cluster.Leader is not null", said[0], StringComparison.Ordinal);
        Assert.Contains("m2 (stopped)", said[0], StringComparison.Ordinal);
    }
}
