using Veche.Hosting;
using Veche.Replica;
using Veche.Replica.Recovery;

namespace Veche.Embedding;

/// <summary>What is refused only of a new cluster. The build that a cluster runs must always restart, join and restore.</summary>
internal static class FirstStart
{
    /// <exception cref="HostStartException">The state machine could not keep its promises.</exception>
    public static void Check(TypedStateMachine? code, ReplicaHostOptions options)
    {
        if (code is not null && (code.IsolatesFailures || options.IsolatesFailures) && options is { Join: false, VerifiesReplay: true }
            && CodeChanges.FindMutableCollection(code, exists: static _ => false) is { } flaw && !HasLog(options.DataDirectory))
        {
            throw new HostStartException($"{code.GetType().Name} cannot start a cluster: {flaw}.");
        }
    }

    private static bool HasLog(string? directory) =>
        Directory.Exists(directory) && Directory.EnumerateFiles(directory).Any(static path => RestoredFounders.IsOfAMember(Path.GetFileName(path)));
}
