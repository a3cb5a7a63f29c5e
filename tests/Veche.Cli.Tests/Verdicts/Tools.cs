using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Verdicts;

/// <summary>Runs commands against a <see cref="BrokenCluster"/>.</summary>
internal sealed class Tools(BrokenCluster cluster, bool users)
{
    public static readonly string[] Root = ["--user", "root:" + BrokenCluster.RootPassword];

    /// <summary>The members wait for a leader for ever, so a tool that needs one hangs.</summary>
    public string[] Options => ["--endpoints", cluster.Endpoint, .. cluster.CaFile is { } ca ? ["--cacert", ca] : (string[])[]];

    public Task<Ended> RunAsync(params string[] args) => Run.CommandAsync([.. args, .. Options, .. users ? Root : []]);
}
