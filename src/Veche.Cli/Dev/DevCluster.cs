using System.Diagnostics;
using Veche.Drills;
using Veche.Remote;

namespace Veche.Cli.Dev;

/// <summary>What is known of a member now.</summary>
internal sealed record DevMemberState(DevMember Member, int? ProcessId, EndpointStatus Status, string LastLine)
{
    public bool IsRunning => ProcessId is not null;

    public bool IsHealthy => IsRunning && Status.IsHealthy;

    public string Health => !IsRunning ? "down" : Status.IsHealthy ? "healthy" : Status.Error switch
    {
        null => Status.TakesPart ? "see veche status" : "no leader",
        "connection refused" => "starting",
        { } error => error,
    };
}

/// <summary>The members of a cluster on this machine.</summary>
internal sealed class DevCluster : IDisposable
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(4);
    private readonly List<MemberProcess> _members;
    private readonly StatusProbe _probe;
    private readonly OpenStatus _open;

    public DevCluster(IReadOnlyList<DevMember> members)
    {
        _members = [.. members.Select(member => new MemberProcess(member, () => SelfWith(DevLayout.Arguments(member, members, Environment.ProcessId))))];
        _probe = new StatusProbe(members.Select(static member => member.ClientUrl));
        _open = new OpenStatus(members.Select(static member => member.ClientUrl));
    }

    public string Dashboard => _members[0].Member.DashboardUrl;

    /// <summary>Of the first site.</summary>
    public string Endpoints =>
        string.Join(',', _members.Where(static member => !member.Member.IsOfSecondSite).Select(static member => member.Member.Endpoint));

    public void Start()
    {
        foreach (MemberProcess member in _members)
        {
            member.Start();
        }
    }

    public async Task<IReadOnlyList<DevMemberState>> LookAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<EndpointStatus> statuses = await _probe.AskAsync(AskTimeout, cancellationToken).ConfigureAwait(false);
        return await Task.WhenAll(_members.Select((member, i) => StateOfAsync(member, statuses[i], cancellationToken))).ConfigureAwait(false);
    }

    /// <summary>kill -9 of the leader. Returns a line that says which it was, and how long the others could not serve.</summary>
    public async Task<string> KillLeaderAsync(IReadOnlyList<DevMemberState> states, CancellationToken cancellationToken)
    {
        if (states.FirstOrDefault(static state => state.IsRunning && state.Status.IsLeader)?.Member is not { } leader)
        {
            return "there is no leader to kill";
        }

        DevMemberState[] site = [.. states.Where(state => state.Member.IsOfSecondSite == leader.IsOfSecondSite)];
        string[] others = [.. site.Where(state => state.IsRunning && state.Member != leader).Select(static state => state.Member.ClientUrl)];
        MemberProcess process = _members.First(member => member.Member == leader);
        if (others.Length <= site.Length / 2)
        {
            process.Kill();
            return $"killed {leader.Name}; no quorum is left";
        }

        // This also opens the connection, which is no part of the pause.
        ulong? before = await _open.ConfirmedTermAsync(others[0], FailoverTimeout, cancellationToken).ConfigureAwait(false);
        long killed = Stopwatch.GetTimestamp();
        process.Kill();
        ulong? after;
        do
        {
            after = await _open.ConfirmedTermAsync(others[0], FailoverTimeout, cancellationToken).ConfigureAwait(false);
        }
        while (after <= before && Stopwatch.GetElapsedTime(killed) < FailoverTimeout);

        return after > before
            ? $"killed {leader.Name}; a new leader committed after {Stopwatch.GetElapsedTime(killed).TotalMilliseconds:F0} ms"
            : $"killed {leader.Name}; the pause is unknown, because {others[0]} has not named a new leader";
    }

    /// <summary>Whether members are without a disk: the others would refuse one that came back.</summary>
    public bool KeepsNothing => _members.Any(static member => member.Member.Directory is null);

    /// <summary>Starts the first member that is down; says which it was, or null when all run.</summary>
    public string? StartOneThatIsDown()
    {
        MemberProcess? down = _members.FirstOrDefault(static member => !member.IsRunning);
        down?.Start();
        return down?.Member.Name;
    }

    /// <summary>Kills and starts members for <c>veche drill</c> until the stop. Returns why that was not possible, or null.</summary>
    public async Task<string?> ServeDrillsAsync(CancellationToken stop) =>
        (await Task.WhenAll(_members.Select(member =>
            DevHook.ServeAsync(member.Member.Name, member.Member.PeerPort, verb => Obey(member, verb), stop))).ConfigureAwait(false))
        .OfType<string>().FirstOrDefault();

    public Task StopAsync() => Task.WhenAll(_members.Select(static member => member.StopAsync()));

    public void Dispose()
    {
        foreach (MemberProcess member in _members)
        {
            member.Dispose();
        }

        _probe.Dispose();
        _open.Dispose();
    }

    private string? Obey(MemberProcess member, string verb)
    {
        if (KeepsNothing)
        {
            return "a member that is killed cannot rejoin without its data: start `veche dev` without --memory";
        }

        try
        {
            (verb switch { DevHook.Kill => member.Kill, DevHook.Start => member.Start, _ => default(Action) })?.Invoke();
            return verb is DevHook.Kill or DevHook.Start or DevHook.Check ? null : $"`veche dev` does not know {verb}";
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return exception.Message;
        }
    }

    private async Task<DevMemberState> StateOfAsync(MemberProcess member, EndpointStatus status, CancellationToken cancellationToken)
    {
        if (status.Response is null && member.IsRunning)
        {
            status = await _open.AskAsync(status, AskTimeout, cancellationToken).ConfigureAwait(false);
        }

        return new DevMemberState(member.Member, member.ProcessId, status, member.LastLine);
    }

    /// <summary>This very program, whether it runs as an executable of its own or under <c>dotnet</c>.</summary>
    private static ProcessStartInfo SelfWith(IReadOnlyList<string> arguments)
    {
        string host = Environment.ProcessPath!;
        var info = new ProcessStartInfo(host) { UseShellExecute = false };
        if (Path.GetFileNameWithoutExtension(host) == "dotnet")
        {
            info.ArgumentList.Add(Environment.GetCommandLineArgs()[0]);
        }

        foreach (string argument in arguments)
        {
            info.ArgumentList.Add(argument);
        }

        return info;
    }
}
