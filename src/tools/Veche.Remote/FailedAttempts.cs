using System.Diagnostics;
using Grpc.Core;

namespace Veche.Remote;

/// <summary>What each endpoint said to one call, and whether a person would want to wait for more.</summary>
internal sealed class FailedAttempts(ConnectionSettings settings)
{
    private static readonly TimeSpan MaxSwitchover = TimeSpan.FromSeconds(10);

    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Dictionary<string, string> _reasons = [];
    private string? _beyondBounds;
    private int _hopeless;

    public (string Endpoint, RpcException Failure)? Last { get; private set; }

    /// <summary>Every endpoint has failed in a way that waiting does not cure.</summary>
    public bool IsHopeless => _hopeless >= settings.Endpoints.Count;

    public bool HaveAllFailed => settings.Endpoints.All(_reasons.ContainsKey);

    /// <summary>During a switchover both sites refuse for a moment. The second half of the time is left for the call itself.</summary>
    private bool MayBeSwitching =>
        settings.Endpoints.Count > 1 && Stopwatch.GetElapsedTime(_started) is var waited && waited < settings.Timeout / 2 && waited < MaxSwitchover;

    /// <summary>False when another attempt would not help.</summary>
    public bool Add(string endpoint, RpcException failure)
    {
        bool isTokenNew = Last is { } last && CallFailure.AsksForNewLogin(last.Failure);
        Last = (endpoint, failure);
        if (!CallFailure.HasNoAnswer(failure) && !CallFailure.WasNotBegun(failure))
        {
            return settings.User is not null && CallFailure.AsksForNewLogin(failure) && !isTokenNew;
        }

        _reasons[endpoint] = CallFailure.Describe(failure, settings);
        _beyondBounds = CallFailure.IsBeyondBounds(failure) ? failure.Status.Detail["veche: ".Length..] : _beyondBounds;
        bool mayPass = CallFailure.IsNotPrimary(failure) ? MayBeSwitching : !CallFailure.WasNeverSent(failure) && !CallFailure.IsBeyondBounds(failure);
        _hopeless = mayPass ? 0 : _hopeless + 1;
        return !IsHopeless;
    }

    /// <summary>The last attempt may be cut short by the timeout, and must not hide what a member has answered.</summary>
    public CommandFailedException Explain(string? leaderless = null) => _beyondBounds is not null
        ? new CommandFailedException(ExitCode.Unreachable, _beyondBounds)
        : Advice.NobodyAnswers(_reasons.Count > 0 ? _reasons : new() { [settings.Endpoints[0]] = "no answer in time" }, leaderless);
}
