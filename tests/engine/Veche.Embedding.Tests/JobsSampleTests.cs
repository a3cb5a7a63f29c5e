using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>The sample that docs/embedding.md explains, as its readers run it.</summary>
public sealed class JobsSampleTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-jobs-").FullName;
    private readonly int[] _ports = TestPorts.Free(6);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(90) };
    private Process? _members;

    private sealed record Member(int Id, int Leader, int Process);

    private sealed record Job(long Id, string Work, string? Worker);

    public void Dispose()
    {
        _members?.Kill(entireProcessTree: true);
        _members?.WaitForExit();
        _members?.Dispose();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_members_in_one_command_keep_their_jobs_when_the_leader_is_killed()
    {
        Start();
        foreach (int id in (int[])[1, 2, 3])
        {
            await UntilAsync(async () => (await _http.GetAsync(Url(id, "/health"))).IsSuccessStatusCode);
        }

        Guid key = Guid.CreateVersion7();
        Assert.Equal(new Job(1, "paint the fence", null), await PostAsync(1, "/jobs?work=paint the fence", key));
        Assert.Equal(new Job(2, "mow the lawn", null), await PostAsync(2, "/jobs?work=mow the lawn"));
        Assert.Equal(new Job(1, "paint the fence", "tom"), await PostAsync(3, "/jobs/take?worker=tom"));

        int leader = (await MemberAsync(1)).Leader;
        using (Process process = Process.GetProcessById((await MemberAsync(leader)).Process))
        {
            process.Kill();
        }

        int other = (leader % 3) + 1;
        await UntilAsync(async () => (await MemberAsync(other)).Leader is var next && next != 0 && next != leader);
        Assert.Equal(new Job(1, "paint the fence", null), await PostAsync(other, "/jobs?work=paint the fence", key));
        using (var events = new StreamReader(await _http.GetStreamAsync(Url(other, "/jobs/count"))))
        {
            Assert.Equal("data: 2", await events.ReadLineAsync());
        }

        Assert.Equal(new Job(2, "mow the lawn", "ben"), await PostAsync(other, "/jobs/take?worker=ben"));
        Assert.Equal(HttpStatusCode.NoContent, (await _http.PostAsync(Url(other, "/jobs/take?worker=sid"), null)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _http.DeleteAsync(Url(other, "/jobs/1?worker=ben"))).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await _http.DeleteAsync(Url(other, "/jobs/1?worker=tom"))).StatusCode);
        Assert.Equal([new Job(2, "mow the lawn", "ben")], await _http.GetFromJsonAsync<Job[]>(Url(6 - leader - other, "/jobs")) ?? []);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_snapshot_and_the_log_of_its_untyped_version_are_read()
    {
        var options = new ReplicaHostOptions
        {
            Id = new MemberId(1),
            ClusterId = 42,
            InitialMembers = new Dictionary<MemberId, DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", _ports[0]) },
            Listen = [new IPEndPoint(IPAddress.Loopback, _ports[0])],
            DataDirectory = Path.Combine(_directory, "1"),
            LogSegmentBytes = 1 << 20,
            RequestTimeoutMs = 60_000,
            SnapshotEntries = 3,
            TrailingEntries = 0,
        };
        await using (ReplicaHost old = ReplicaHost.Start(options, new UntypedVersion()))
        {
            await old.ProposeAsync("null"u8.ToArray());
            await old.ProposeAsync("null"u8.ToArray());
            await UntilAsync(() => Task.FromResult(old.Status.FirstIndex > 1));
            await old.ProposeAsync("""{"$type":"add","Work":"mow"}"""u8.ToArray());
        }

        Start("--Replica:Id=1");
        await UntilAsync(async () => (await _http.GetAsync(Url(1, "/health"))).IsSuccessStatusCode);
        Assert.Equal([new Job(7, "paint", null), new Job(8, "mow", null)], await _http.GetFromJsonAsync<Job[]>(Url(1, "/jobs")) ?? []);
    }

    internal static string ProgramOf(string sample) => Path.Combine(
        AppContext.BaseDirectory.Replace(Path.Combine("tests", "engine", "Veche.Embedding.Tests"), Path.Combine("samples", sample), StringComparison.Ordinal),
        OperatingSystem.IsWindows() ? $"{sample}.exe" : sample);

    private void Start(params string[] more)
    {
        _members = Process.Start(ProgramOf("Veche.Samples.Jobs"),
        [
            .. more,
            $"--Replica:DataDirectory={_directory}",
            "--Replica:RequestTimeout=00:01:00",
            "--Logging:LogLevel:Default=Error",
            "--Logging:LogLevel:Microsoft=None",
            .. Enumerable.Range(1, 3).SelectMany(id => new[] { $"--Replica:Members:{id}=127.0.0.1:{_ports[id - 1]}", $"--Http:{id}={Url(id, string.Empty)}" }),
        ]);
    }

    private string Url(int id, string path) => $"http://127.0.0.1:{_ports[id + 2]}{path}";

    private async Task<Member> MemberAsync(int id) => (await _http.GetFromJsonAsync<Member>(Url(id, "/member")))!;

    private async Task<Job?> PostAsync(int id, string path, Guid? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Url(id, path));
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key.ToString());
        }

        using HttpResponseMessage answer = await _http.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return await answer.Content.ReadFromJsonAsync<Job>();
    }

    /// <summary>Members that are just starting refuse connections.</summary>
    internal static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            try
            {
                if (await holds())
                {
                    return;
                }
            }
            catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
            {
                // Looked at again with the next tick.
            }

            await ticks.WaitForNextTickAsync(limit.Token);
        }
    }

    /// <summary>Writes a snapshot as that version did.</summary>
    private sealed class UntypedVersion : InMemoryStateMachine
    {
        protected override object? Apply(ReadOnlySpan<byte> command) => null;

        protected override void Save(Stream destination) => destination.Write("""{"LastId":7,"Jobs":[{"Id":7,"Work":"paint","Worker":null,"Until":null}]}"""u8);

        protected override void Load(Stream source) => source.CopyTo(Stream.Null);
    }
}
