using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Veche.Libraries.Tests;

/// <summary>Three processes of the application: members of a cluster, or users of one plain file.</summary>
internal sealed class Members(bool isPlain) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-libraries-").FullName;
    private readonly int[] _ports = TestPorts.Free(6);
    private readonly Process?[] _processes = new Process?[3];

    /// <summary>Keeps cookies, which hold for all ports of a host.</summary>
    public HttpClient Http { get; } = new(new SocketsHttpHandler { CookieContainer = new CookieContainer() }) { Timeout = Timeout.InfiniteTimeSpan };

    public string Program { get; init; } = typeof(App.Accounts).Assembly.Location;

    /// <summary>What all have printed.</summary>
    public ConcurrentQueue<string> Lines { get; } = [];

    public string Database => Path.Combine(_directory, "shop.db");

    public static Dictionary<string, string> Settings(int id, int[] ports, string directory) => new(
        ports.Index().Select(static port => KeyValuePair.Create($"Replica:Members:{port.Index + 1}", $"127.0.0.1:{port.Item}")))
    {
        ["Replica:Id"] = $"{id}",
        ["Replica:ClusterId"] = "1",
        ["Replica:DataDirectory"] = directory,
    };

    public string Url(int id, string path) => $"http://127.0.0.1:{_ports[2 + id]}{path}";

    /// <summary>Returns when it serves.</summary>
    public async Task StartAsync(int id, bool runsJobs = false, int release = 0)
    {
        var start = new ProcessStartInfo("dotnet")
        {
            ArgumentList =
                { Program, $"--Release={release}", $"--urls={Url(id, "")}", $"--Database={Database}", $"--IsPlain={isPlain}", $"--RunsJobs={runsJobs}" },
            WorkingDirectory = _directory,
            RedirectStandardOutput = true,
            Environment = { ["Logging__LogLevel__Default"] = "Warning", ["Logging__LogLevel__Microsoft.Hosting.Lifetime"] = "Information" },
        };
        Settings(id, _ports[..3], Path.Combine(_directory, $"{id}")).ToList().ForEach(setting => start.ArgumentList.Add($"--{setting.Key}={setting.Value}"));
        Process process = _processes[id - 1] = Process.Start(start)!;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        process.OutputDataReceived += (_, line) =>
        {
            output.WriteLine($"{id}: {line.Data}");
            Lines.Enqueue(line.Data ?? string.Empty);
            _ = line.Data is null ? started.TrySetException(new InvalidOperationException($"member {id} has exited"))
                : line.Data.Contains("Application started", StringComparison.Ordinal) && started.TrySetResult();
        };
        process.BeginOutputReadLine();
        using IDisposable report = TimeLimit.Report(() => $"member {id} is starting. The last lines: {string.Join('\n', Lines.TakeLast(20))}");
        await started.Task;
    }

    public void Kill(int id)
    {
        using Process? process = _processes[id - 1];
        _processes[id - 1] = null;
        process?.Kill();
        process?.WaitForExit();
    }

    public void Dispose()
    {
        Enumerable.Range(1, 3).ToList().ForEach(Kill);
        Http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
