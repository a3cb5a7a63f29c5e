using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Applications that have the same settings but for their addresses.</summary>
public sealed class AutopilotTests : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-autopilot-").FullName;
    private readonly int[] _ports = TestPorts.Free(4);
    private readonly Applications _applications = new();
    private readonly Dictionary<int, IHost> _hosts = [];
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _starts = [];
    private int _seeds = 3;
    private int _size = 3;
    private bool _forces;

    private IReplica<Tally> this[int process] => _hosts[process].Services.GetRequiredService<IReplica<Tally>>();

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_starts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await CrashAsync([.. _hosts.Keys]);
        await _applications.Hosts.DisposeAsync();
        _end.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_member_that_returns_empty_is_replaced_under_a_new_id_unless_autopilot_is_paused()
    {
        await FormAsync();
        int lost = Enumerable.Range(0, 3).Last(process => !this[process].IsLeader);
        (MemberId old, int other) = (this[lost].Host.Id, (lost + 1) % 3);
        await this[other].PauseAutopilotAsync();
        await WipeAsync(lost);
        Task started = StartAsync(lost);
        await LoggedAsync("The cluster's autopilot is paused");
        Assert.Contains(old, this[other].Host.Status.Configuration.Voters);

        await this[other].ResumeAutopilotAsync();
        await started;
        await SettledAsync(0, 1, 2);
        Assert.NotEqual(old, this[lost].Host.Id);
        Assert.Equal(8, await this[lost].ProposeAsync(new Count(1)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_size_follows_the_configuration_and_a_removed_member_stops_its_application()
    {
        await FormAsync();
        Reconfigure(10);
        await UntilAsync(() => this[0].Autopilot is { Activity: AutopilotActivity.Waiting } status
            && status.Detail.Contains("Size is 10", StringComparison.Ordinal));

        Reconfigure(4);
        await StartAsync(3);
        await SettledAsync(0, 1, 2, 3);

        Reconfigure(3);
        await SettledAsync(0, 1, 2);
        await UntilAsync(() => _hosts[3].Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task Members_that_have_lost_the_majority_found_nothing_and_say_what_to_do()
    {
        await FormAsync();
        await WipeAsync(0, 1);
        await CrashAsync(2);
        await StartAsync(2);
        Task started = StartAsync(0, 1);
        await UntilAsync(() => this[2].Autopilot!.Detail.Contains("the majority is lost", StringComparison.Ordinal));
        Assert.Contains("ForceNewCluster", this[2].Autopilot!.Detail, StringComparison.Ordinal);
        await LoggedAsync("The cluster's autopilot is waiting: the majority is lost");
        Assert.False(started.IsCompleted);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_majority_keeps_its_data_beside_an_old_copy_that_has_gone_on_alone()
    {
        Reconfigure(1);
        await StartAsync(0);
        await SettledAsync(0);
        await CrashAsync(0);
        Copy("0", "old");
        Reconfigure(3);
        await FormAsync();
        await CrashAsync(0, 1, 2);

        Copy("old", "0");
        await StartAsync(0);
        for (int i = 0; i < 30; i++)
        {
            await this[0].ProposeAsync(new Count(100));
        }

        await StartAsync(1, 2);
        await UntilAsync(() => SeesTwoHistories(0, 1, 2) && !this[0].IsLeader);
        Assert.Equal(8, await this[1].ProposeAsync(new Count(1)));

        await CrashAsync(0, 1, 2);
        await StartAsync(0);
        Assert.Equal(3001, await this[0].ProposeAsync(new Count(1)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Members_that_return_after_a_forced_start_keep_the_writes_that_it_lacks()
    {
        await FormAsync();
        await CrashAsync(0, 1, 2);
        await StartAsync(1, 2);
        await this[1].ProposeAsync(new Count(50));
        await this[2].Host.ReadBarrierAsync();
        await CrashAsync(1, 2);

        _forces = true;
        await StartAsync(0);
        _forces = false;
        for (int i = 0; i < 10; i++)
        {
            await this[0].ProposeAsync(new Count(100));
        }

        await StartAsync(1, 2);
        await UntilAsync(() => SeesTwoHistories(0, 1, 2));
        Assert.True(this[0].IsLeader);

        await CrashAsync(0, 1, 2);
        KeepSupersededSide();
        await StartAsync(1, 2);
        Assert.Equal(58, await this[1].ProposeAsync(new Count(1)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_leaves_on_request_only_beside_another_history_and_keeps_its_data()
    {
        await FormAsync();
        string directory = Path.Combine(_directory, "0");
        Assert.False(await Veche.Hosting.LeaveRequest.SendAsync(directory, _end.Token));
        await CrashAsync(0, 1, 2);
        await StartAsync(1, 2);
        await this[1].ProposeAsync(new Count(50));
        await this[2].Host.ReadBarrierAsync();
        await CrashAsync(1, 2);
        _forces = true;
        await StartAsync(0);
        _forces = false;
        await this[0].ProposeAsync(new Count(100));
        await StartAsync(1, 2);
        await UntilAsync(() => SeesTwoHistories(0, 1, 2));
        Assert.Matches(@"Here, .* the voters .* last written 2\d{3}-.* In the other, .* the voters .*veche autopilot leave", this[0].Autopilot!.Detail);

        Assert.True(await Veche.Hosting.LeaveRequest.SendAsync(directory, _end.Token));
        await CrashAsync(0, 1, 2);
        KeepSupersededSide();
        await StartAsync(0, 1, 2);
        await SettledAsync(0, 1, 2);
        Assert.Equal(58, await this[0].ProposeAsync(new Count(1)));
        await LoggedAsync($"{Assert.Single(Directory.GetDirectories(directory, "removed-*"))} is kept");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Slow")]
    public async Task An_older_copy_of_a_follower_is_replaced_and_deleted_only_on_proof(bool hasLineage)
    {
        await FormAsync();
        int leader = Enumerable.Range(0, 3).Single(process => this[process].IsLeader);
        int follower = (leader + 1) % 3;
        MemberId old = this[follower].Host.Id;
        await CrashAsync(follower);
        Copy($"{follower}", "old");
        await StartAsync(follower);

        // So the leader has this follower's acknowledgement.
        await CrashAsync(3 - leader - follower);
        await this[leader].ProposeAsync(new Count(1));
        await StartAsync(3 - leader - follower);
        await CrashAsync(follower);

        Copy("old", $"{follower}");
        if (!hasLineage)
        {
            File.Delete(Path.Combine(_directory, $"{follower}", "lineage"));
        }

        await StartAsync(follower);
        await UntilAsync(() => this[follower].Failure is not null);
        await CrashAsync(follower);
        await StartAsync(follower);
        await SettledAsync(0, 1, 2);
        Assert.Equal(9, await this[follower].ProposeAsync(new Count(1)));
        string copy = Path.Combine(_directory, $"{follower}", $"removed-{old}");
        await (hasLineage ? UntilAsync(() => !Directory.Exists(copy)) : LoggedAsync($"{copy} is kept"));
        Assert.Equal(!hasLineage, Directory.Exists(copy));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Members_that_all_return_at_new_addresses_elect_a_leader()
    {
        await FormAsync();
        await CrashAsync(0, 1, 2);
        TestPorts.Free(_ports.Length).CopyTo(_ports, 0);
        await StartAsync(0, 1, 2);
        Assert.Equal(8, await this[0].ProposeAsync(new Count(1)));
    }

    [Fact]
    public async Task The_addresses_of_two_members_that_swap_them_are_stored()
    {
        await FormAsync();
        await CrashAsync(0, 1, 2);
        Array.Reverse(_ports, 0, 2);
        await StartAsync(0, 1, 2);
        await UntilAsync(() => _hosts.Keys.All(process => this[2].Host.Status.Configuration.AddressOf(this[process].Host.Id) == $"127.0.0.1:{_ports[process]}"));
        await SettledAsync(0, 1, 2);
    }

    [Fact]
    public void Without_mutual_TLS_it_is_refused()
    {
        Dictionary<string, string?> settings = SettingsOf(0);
        settings.Remove("Replica:Autopilot:AllowsUnauthenticatedPeers");
        using IHost host = _applications.Build(settings, static services => services.AddReplica<Tally>());
        Assert.Contains(
            "needs mutual TLS",
            Assert.Throws<OptionsValidationException>(host.Services.GetRequiredService<IReplica<Tally>>).Message,
            StringComparison.Ordinal);
    }

    private void KeepSupersededSide()
    {
        string[] marks = Directory.GetFiles(_directory, "superseded", SearchOption.AllDirectories);
        Assert.NotEmpty(marks);
        Array.ForEach(marks, File.Delete);
    }

    private async Task FormAsync()
    {
        await StartAsync(0, 1, 2);
        await SettledAsync(0, 1, 2);
        await this[0].ProposeAsync(new Count(7));
    }

    private Dictionary<string, string?> SettingsOf(int process) => new(Enumerable.Range(0, _ports.Length).ToDictionary(
        static seed => $"Replica:Autopilot:Seeds:{seed}", seed => (string?)$"127.0.0.1:{_ports[Math.Min(seed, _seeds - 1)]}"))
    {
        ["Replica:ClusterId"] = "42",
        ["Replica:DataDirectory"] = Path.Combine(_directory, $"{process}"),
        ["Replica:Autopilot:Size"] = $"{_size}",
        ["Replica:Autopilot:Address"] = $"127.0.0.1:{_ports[process]}",
        ["Replica:Autopilot:AllowsUnauthenticatedPeers"] = "true",
    };

    private void Reconfigure(int size)
    {
        _size = _seeds = size;
        foreach ((int process, IHost host) in _hosts)
        {
            var configuration = (IConfigurationRoot)host.Services.GetRequiredService<IConfiguration>();
            SettingsOf(process).ToList().ForEach(setting => configuration[setting.Key] = setting.Value);
            configuration.Reload();
        }
    }

    private Task StartAsync(params int[] processes)
    {
        _starts.Add(Task.WhenAll(processes.Select(process => (_hosts[process] = _applications.Build(
            SettingsOf(process),
            services => services.AddReplica<Tally>(replica =>
                replica.Change(options => options with { LogSegmentBytes = 1 << 20, ElectionTimeoutMs = 250, ForceNewCluster = _forces }))))
            .StartAsync(_end.Token))));
        return _starts[^1];
    }

    private Task SettledAsync(params int[] processes) => UntilAsync(() => processes.All(process =>
        this[process].Autopilot?.Activity == AutopilotActivity.Idle
        && this[process].Host.Status.Configuration.Voters.ToHashSet().SetEquals(processes.Select(voter => this[voter].Host.Id))));

    private bool SeesTwoHistories(params int[] processes) =>
        processes.All(process => this[process].Autopilot!.Detail.Contains("two histories", StringComparison.Ordinal));

    private void Copy(string from, string to)
    {
        DirectoryInfo target = Directory.CreateDirectory(Path.Combine(_directory, to));
        Array.ForEach(target.GetFiles(), static file => file.Delete());
        Array.ForEach(Directory.GetFiles(Path.Combine(_directory, from)), file => File.Copy(file, Path.Combine(target.FullName, Path.GetFileName(file))));
    }

    private Task LoggedAsync(string text) => UntilAsync(() => _applications.Logged.Any(line => line.Contains(text, StringComparison.Ordinal)));

    private async Task CrashAsync(params int[] processes)
    {
        foreach (int process in processes)
        {
            await ((IAsyncDisposable)_hosts[process]).DisposeAsync();
            _hosts.Remove(process);
        }
    }

    private async Task WipeAsync(params int[] processes)
    {
        await CrashAsync(processes);
        Array.ForEach(processes, process => Directory.Delete(Path.Combine(_directory, $"{process}"), recursive: true));
    }
}
