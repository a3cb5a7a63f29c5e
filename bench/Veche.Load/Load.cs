using System.Diagnostics;
using HdrHistogram;
using Veche.Load.Wire;
using Veche.Load.Workloads;

namespace Veche.Load;

/// <summary>Prepares a load, runs it, and counts.</summary>
internal static class Load
{
    public const string Workloads = "put, update, range, serializable-range, mix, txn, keep-alive, list, keys or watch";

    public static async Task<object> RunAsync(Options options)
    {
        var keys = new KeySpace(options.Workload is "watch" or "list" ? options.Workload + "ed-" : "key-", options.Keys, options.ValueBytes);
        if (options.ObjectsFile.Length > 0)
        {
            Google.Protobuf.ByteString[] objects = options.Workload is "put" or "update"
                ? ObjectPuts.Read(options.ObjectsFile)
                : throw new ArgumentException("--objects is for the workloads put and update");
            keys = keys with { Objects = objects, ValueBytes = objects.Max(static one => one.Length) };
        }

        Func<int, Workload> workloadOf = await PrepareAsync(options, keys);
        Connection[] connections = Connect(options);
        try
        {
            using var watchers = new Watchers(keys, options.Clients);
            List<Task> lanes = options.Workload == "watch" ? Watch(connections, options, watchers) : [];
            var period = Period.After(options.WarmupSeconds, options.Seconds);
            List<Measurement> measurements = [];
            Measurement Measure()
            {
                measurements.Add(new Measurement(period));
                return measurements[^1];
            }

            lanes.AddRange(options.Workload == "watch" ? [Write(connections[^1], watchers, Measure())] : Ask(connections, options, workloadOf, Measure));
            await Period.UntilAsync(period.Begin);
            ProcessorTime before = ProcessorTime.Now(options.Processes);
            await Task.WhenAny(Period.UntilAsync(period.End), FailureOf(lanes));
            ProcessorTime after = ProcessorTime.Now(options.Processes);
            await FailureOf(lanes);
            return Summary(options, measurements, before, after);
        }
        finally
        {
            foreach (Connection connection in connections)
            {
                connection.Dispose();
            }
        }
    }

    /// <summary>What each client asks.</summary>
    private static async Task<Func<int, Workload>> PrepareAsync(Options options, KeySpace keys)
    {
        using var preparation = new Preparation(options.Endpoints);
        await preparation.WakeAsync(keys);
        long[] revisions = options.Workload is "put" or "watch" or "keep-alive" ? [] : await preparation.FillAsync(keys, options.IsShuffled);
        long[] leases = options.Workload == "keep-alive" ? await preparation.GrantAsync(options.Clients) : [];
        await preparation.CatchUpAsync(keys);
        return options.Workload switch
        {
            "put" or "update" when keys.Objects is not null => client => new ObjectPuts(keys, new Random(client)),
            "put" or "update" or "watch" => client => new Puts(keys, new Random(client)),
            "range" => client => new Ranges(keys, new Random(client), isSerializable: false),
            "serializable-range" => client => new Ranges(keys, new Random(client), isSerializable: true),
            "mix" => client => new Mix(keys, new Random(client)),
            "txn" => client => new Updates(keys, new Random(client), client, options.Clients, revisions),
            "list" or "keys" => _ => new Lists(keys, keysOnly: options.Workload == "keys"),
            "keep-alive" => client => new KeepAlives(leases[client]),
            _ => throw new ArgumentException($"unknown workload {options.Workload}: {Workloads}"),
        };
    }

    private static Connection[] Connect(Options options)
    {
        var connections = new Connection[options.Connections];
        Parallel.For(0, connections.Length, new ParallelOptions { MaxDegreeOfParallelism = 8 }, i => connections[i] = new Connection(options.Endpoints[i % options.Endpoints.Length], options.Metadata));
        return connections;
    }

    /// <summary>A thread for each connection, on which several clients are; or for each client, which has several connections.</summary>
    private static List<Task> Ask(Connection[] connections, Options options, Func<int, Workload> workloadOf, Func<Measurement> measure)
    {
        int lanes = Math.Min(options.Clients, connections.Length);
        return [.. Enumerable.Range(0, lanes).Select(lane =>
        {
            Measurement measurement = measure();
            Client[] clients = [.. Every(lane, lanes, options.Clients).Select(client => new Client(workloadOf(client), measurement))];
            Connection[] own = [.. Every(lane, lanes, connections.Length).Select(i => connections[i])];
            return Start(own.Length == 1
                ? () => Lane.Share(own[0], clients, measurement.Period)
                : () => Lane.Alternate(own, clients[0], measurement.Period, (double)options.Rate / lanes));
        })];
    }

    /// <summary>Watches on all connections but the last, which is for puts. Returns when they are there.</summary>
    private static List<Task> Watch(Connection[] connections, Options options, Watchers watchers)
    {
        int watching = connections.Length - 1;
        if (watching < 1 || options.Clients < watching)
        {
            throw new ArgumentException("a watch needs two connections or more, and a client for each but the last");
        }

        List<Task> lanes = [.. Enumerable.Range(0, watching).Select(i => Start(() => watchers.Watch(connections[i], Every(i, watching, options.Clients).Count())))];
        watchers.WaitUntilCreated();
        return lanes;
    }

    private static Task Write(Connection connection, Watchers watchers, Measurement measurement) => Start(() => watchers.Write(connection, measurement));

    private static IEnumerable<int> Every(int first, int step, int count)
    {
        for (int i = first; i < count; i += step)
        {
            yield return i;
        }
    }

    private static Task Start(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Ends with the first that fails, or when all have ended.</summary>
    private static async Task FailureOf(List<Task> lanes)
    {
        await foreach (Task lane in Task.WhenEach(lanes))
        {
            await lane;
        }
    }

    private static object Summary(Options options, List<Measurement> measurements, ProcessorTime before, ProcessorTime after)
    {
        var total = new LongHistogram(measurements[0].Nanoseconds.HighestTrackableValue, 3);
        foreach (Measurement one in measurements)
        {
            total.Add(one.Nanoseconds);
        }

        long requests = total.TotalCount;
        long errors = measurements.Sum(static one => one.Errors);
        string lastError = measurements.Select(static one => one.LastError).FirstOrDefault(static text => text.Length > 0, string.Empty);
        if (requests == 0)
        {
            throw new IOException($"no request was answered as it should be within {options.Seconds} s; {errors} errors, the last: {lastError}");
        }

        return new
        {
            workload = options.Workload,
            clients = options.Clients,
            beginMonotonicSeconds = measurements[0].Period.Begin / (double)Stopwatch.Frequency,
            requestsPerSecond = Math.Round(requests / (double)options.Seconds, 1),
            requests,
            p50Us = total.GetValueAtPercentile(50) / 1000.0,
            p99Us = total.GetValueAtPercentile(99) / 1000.0,
            maxUs = total.GetMaxValue() / 1000.0,
            serversCpuUsPerRequest = (after.ServersUs - before.ServersUs) / requests,
            serversWrittenBytesPerRequest = (after.ServersWrittenBytes - before.ServersWrittenBytes) / (double)requests,
            clientCpuUsPerRequest = (after.ClientUs - before.ClientUs) / requests,
            errors,
            lastError,
        };
    }
}
