using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Load;

/// <summary>What was asked for, as <c>--name=value</c>.</summary>
internal sealed partial class Options
{
    public Options(string[] arguments)
    {
        Dictionary<string, string> given = arguments.ToDictionary(
            static argument => argument.StartsWith("--", StringComparison.Ordinal) && argument.Contains('=', StringComparison.Ordinal)
                ? argument[2..argument.IndexOf('=', StringComparison.Ordinal)]
                : throw new ArgumentException($"{argument} is not --name=value"),
            static argument => argument[(argument.IndexOf('=', StringComparison.Ordinal) + 1)..]);
        string Text(string name, string otherwise) => given.Remove(name, out string? text) ? text : otherwise;
        int Number(string name, int otherwise, int least, int most)
        {
            string text = Text(name, otherwise.ToString(CultureInfo.InvariantCulture));
            return int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number >= least && number <= most
                ? number
                : throw new ArgumentException($"--{name}={text} is not a number from {least} to {most}");
        }

        Endpoints = [.. Text("endpoints", "http://127.0.0.1:2379").Split(',').Select(static url => new Uri(url))];
        Workload = Text("workload", "put");
        Clients = Number("clients", 1, 1, 100_000);
        Connections = Number("connections", 9, 1, 100_000);
        Seconds = Number("seconds", 10, 1, 86_400);
        WarmupSeconds = Number("warmup-seconds", 2, 0, 3600);
        Rate = Number("rate", 0, 0, 1_000_000);
        Keys = Number("keys", 10_000, 1, 99_999_999);
        ValueBytes = Number("value-bytes", 256, 1, Wire.Connection.LongestMessage - 1000);
        IsShuffled = Number("shuffled", 0, 0, 1) == 1;
        ObjectsFile = Text("objects", string.Empty);
        Processes = [.. Text("pids", string.Empty).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static pid => int.Parse(pid, CultureInfo.InvariantCulture))];
        Metadata = [.. CommaOutsideBrackets().Split(Text("metadata", string.Empty)).Where(static part => part.Length > 0).Select(static part => part.Split(':', 2)).Select(static part => (part[0], part[1]))];
        if (given.Count > 0)
        {
            throw new ArgumentException($"there is no option --{given.Keys.First()}");
        }
    }

    /// <summary>The members; connections are spread over them.</summary>
    public Uri[] Endpoints { get; }

    public string Workload { get; }

    /// <summary>Requests that are on their way at a time.</summary>
    public int Clients { get; }

    public int Connections { get; }

    public int Seconds { get; }

    public int WarmupSeconds { get; }

    /// <summary>Requests a second at most, where there are fewer clients than connections. Default 0: as many as go.</summary>
    public int Rate { get; }

    public int Keys { get; }

    public int ValueBytes { get; }

    /// <summary>The store is filled in random order, as updates leave it. Default: in the order of keys.</summary>
    public bool IsShuffled { get; }

    /// <summary>A file with the values for the workloads put and update (<see cref="Workloads.ObjectPuts.Read"/>). Default empty: random bytes.</summary>
    public string ObjectsFile { get; }

    /// <summary>The servers' processes, whose processor time and writes are to be counted. Default none.</summary>
    public int[] Processes { get; }

    /// <summary>Goes with each request, as name:value,name:value; commas in brackets belong to a value.</summary>
    public IReadOnlyList<(string Name, string Value)> Metadata { get; }

    [GeneratedRegex(@",(?![^(]*\))")]
    private static partial Regex CommaOutsideBrackets();
}
