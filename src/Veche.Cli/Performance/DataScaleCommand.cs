using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Veche.Cli.Client;
using Veche.Cli.Doctor;
using Veche.Remote;

namespace Veche.Cli.Performance;

/// <summary><c>veche check datascale</c>.</summary>
internal static class DataScaleCommand
{
    private const double Mebi = 1 << 20;

    /// <summary>Keys and clients; the sizes are etcdctl's.</summary>
    private static readonly Dictionary<string, (int Keys, int Clients)> Loads = new(StringComparer.Ordinal)
    {
        ["s"] = (10_000, 50),
        ["m"] = (100_000, 200),
        ["l"] = (1_000_000, 500),
        ["xl"] = (3_000_000, 1000),
    };

    public static Command Create()
    {
        var load = new Option<string>("--load")
        {
            Description = string.Join("; ", Loads.Select(static one => $"{one.Key}: {one.Value.Keys} keys by {one.Value.Clients} clients")) + ".",
            DefaultValueFactory = static _ => "s"
        };
        load.AcceptOnlyFromAmong([.. Loads.Keys]);
        var keys = new OwnKeys("/etcdctl-check-datascale/");
        var command = new Command("datascale", "Write many keys of 1 KiB, and report how much memory and space the members take for them.") { load };
        foreach (Option option in keys.Options)
        {
            command.Add(option);
        }

        return command.Does(async (context, cancellationToken) =>
        {
            (int count, int clients) = Loads[context.Parsed.GetRequiredValue(load)];
            using var examination = new Examination(context.Connection.Settings);
            DataScaleShape result = await keys.UseAsync(
                context,
                async prefix =>
                {
                    context.Error.WriteLine($"{clients} clients write {count} keys of 1 KiB");
                    Patient before = await examination.RunAsync(cancellationToken).ConfigureAwait(false);
                    long started = Stopwatch.GetTimestamp();
                    int told = 0;
                    if (!await new PerformanceRun(context.Connection.Settings, clients, prefix)
                        .FillAsync(count, written => told = SayHowFar(context, written, told, count), cancellationToken).ConfigureAwait(false))
                    {
                        throw new CommandFailedException(
                            ExitCode.Refused, "a write failed, so the measurement is incomplete; veche status shows what is wrong");
                    }

                    return Compare(
                        before, await examination.RunAsync(cancellationToken).ConfigureAwait(false), count, Stopwatch.GetElapsedTime(started).TotalSeconds);
                },
                cancellationToken).ConfigureAwait(false);
            Tell(context.Output, result);
            return ExitCode.Done;
        });
    }

    private static DataScaleShape Compare(Patient before, Patient after, int keys, double seconds) => new(
        keys,
        Math.Round(seconds, 1),
        [.. after.Answering.Select(member => (Now: member, Before: before.Answering.FirstOrDefault(had => had.Status.MemberId == member.Status.MemberId)))
            .Where(static pair => pair.Before is not null)
            .Select(static pair =>
                new MemberGrowthShape(
                    pair.Now.Name, Memory(pair.Now) - Memory(pair.Before!), pair.Now.Status.Response!.DbSize - pair.Before!.Status.Response!.DbSize))]);

    private static long? Memory(MemberExam member) => (long?)member.Metrics?.Sum("process_resident_memory_bytes");

    /// <summary>Ten lines on the way, whatever the load.</summary>
    private static int SayHowFar(ClientContext context, int written, int told, int all)
    {
        int tenths = written / (all / 10);
        if (tenths > told)
        {
            context.Error.WriteLine($"{written} of {all} keys");
        }

        return Math.Max(tenths, told);
    }

    private static void Tell(Output output, DataScaleShape result)
    {
        switch (output.Format)
        {
            case OutputFormat.Json:
                output.WriteJson(result, OutputJson.Lines.DataScaleShape);
                break;
            case OutputFormat.Table:
                output.WriteTable(
                    ["member", "more memory", "more data"],
                    result.Members.Select(static member => (string[])[member.Name, Size(member.MemoryBytes), Size(member.DataBytes)]));
                break;
            default:
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{result.Keys} keys in {result.Seconds} s"));
                foreach (MemberGrowthShape member in result.Members)
                {
                    output.WriteLine($"{member.Name}: {Size(member.MemoryBytes)} of memory, {Size(member.DataBytes)} of data");
                }

                break;
        }
    }

    private static string Size(long? bytes) => bytes is { } known ? string.Create(CultureInfo.InvariantCulture, $"{known / Mebi:+0;-0;0} MiB") : "unknown";
}

/// <summary>What was measured, as JSON.</summary>
/// <param name="Keys">That were written.</param>
/// <param name="Seconds">That it took.</param>
/// <param name="Members">By how much each has grown.</param>
internal sealed record DataScaleShape(int Keys, double Seconds, IReadOnlyList<MemberGrowthShape> Members);

/// <param name="Name">Of the member.</param>
/// <param name="MemoryBytes">Resident memory that it has more than before; null when it shows no metrics.</param>
/// <param name="DataBytes">What its data takes more than before.</param>
internal sealed record MemberGrowthShape(string Name, long? MemoryBytes, long DataBytes);
