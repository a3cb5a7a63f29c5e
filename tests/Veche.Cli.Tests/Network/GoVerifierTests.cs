using System.Diagnostics;

namespace Veche.Cli.Tests.Network;

/// <summary>
/// Compares the rules of trust with Go's, which are etcd's. It uses recorded verdicts. When VECHE_GO names the go command, it asks Go about more chains,
/// and records the first verdicts anew.
/// </summary>
public sealed class GoVerifierTests
{
    private const int Recorded = 150;
    private const int Asked = 1500;

    private static readonly string Folder = Path.Combine(Repository.Root, "tests", "Veche.Cli.Tests", "Network");

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Generated_chains_get_the_verdicts_of_Go()
    {
        Platform.NeedsLinux("the verdicts were compared with OpenSSL");
        string? go = Environment.GetEnvironmentVariable("VECHE_GO");
        string record = Path.Combine(Folder, "go-verdicts.txt");
        GeneratedChain[] chains = [.. Enumerable.Range(0, go is null ? Recorded : Asked).Select(static seed => new GeneratedChain(seed))];
        string verdicts = go is null ? (await File.ReadAllTextAsync(record)).Trim() : await AskAsync(go, chains);
        Assert.Equal(chains.Length, verdicts.Length);
        if (go is not null)
        {
            await File.WriteAllTextAsync(record, verdicts[..Recorded] + "\n");
        }

        Assert.InRange(verdicts.Count(static verdict => verdict == '+'), chains.Length / 4, chains.Length * 3 / 4);
        string differences = string.Join('\n', chains.Index()
            .Where(chain => chain.Item.IsAccepted() != (verdicts[chain.Index] == '+'))
            .Select(chain => $"Go says {verdicts[chain.Index]} of seed {chain.Index}, {chain.Item}"));
        Assert.True(differences.Length == 0, differences);
    }

    private static async Task<string> AskAsync(string go, GeneratedChain[] chains)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(go, ["run", Path.Combine(Folder, "verify.go")]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Task<string> verdicts = process.StandardOutput.ReadToEndAsync();
        await process.StandardInput.WriteAsync(string.Join('\n', chains.Select(static chain => chain.Line)));
        process.StandardInput.Close();
        return await verdicts;
    }
}
