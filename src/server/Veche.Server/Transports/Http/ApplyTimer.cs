using System.Collections.Concurrent;
using System.Diagnostics;
using Veche.Api.Commands;
using Veche.Server.Monitoring;
using Veche.Store;

namespace Veche.Server.Http;

/// <summary>How long each command took to be applied, by what it does, in etcd's words for that.</summary>
internal sealed class ApplyTimer(MetricRegistry make) : IApplyTimer
{
    private readonly Histogram _durations = make.CreateHistogram(
        "etcd_server_apply_duration_seconds",
        "How long a command took to be applied.",
        Histogram.Doubling(0.0001, 20),
        ["version", "op", "success"]);

    private readonly ConcurrentDictionary<(Command.BodyOneofCase, AuthCommand.BodyOneofCase, bool), Histogram> _children = new();
    private long _begunAt;

    /// <inheritdoc/>
    public void Begins() => _begunAt = Stopwatch.GetTimestamp();

    /// <inheritdoc/>
    public void Ended(Command command, bool succeeded) => _children
        .GetOrAdd(
            (command.BodyCase, command.Auth?.BodyCase ?? AuthCommand.BodyOneofCase.None, succeeded),
            static (key, durations) => durations.WithLabels("v3", NameOf(key.Item1, key.Item2), key.Item3 ? "true" : "false"),
            _durations)
        .Observe(Stopwatch.GetElapsedTime(_begunAt).TotalSeconds);

    /// <summary>What etcd's metrics call a command.</summary>
    public static string NameOf(Command.BodyOneofCase body, AuthCommand.BodyOneofCase auth) => body switch
    {
        Command.BodyOneofCase.Compact => "Compaction",
        Command.BodyOneofCase.Member or Command.BodyOneofCase.MemberUpdate => "ClusterMemberAttrSet",
        Command.BodyOneofCase.Downgrade => "DowngradeInfoSet",
        Command.BodyOneofCase.Auth when auth == AuthCommand.BodyOneofCase.IssueToken => "Authenticate",
        Command.BodyOneofCase.Auth => "Auth" + auth,
        Command.BodyOneofCase.None => "unknown",
        _ => body.ToString(),
    };
}
