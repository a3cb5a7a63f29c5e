using System.CommandLine;
using System.Diagnostics;
using Google.Protobuf;
using Veche.Remote;
using Veche.Server.Snapshots;
using Veche.Store.Backups;

namespace Veche.Cli.Snapshots;

/// <summary><c>veche snapshot salvage</c>.</summary>
internal static class SalvageCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "Where to save the snapshot." };
        var directories = new Argument<string[]>("data-dir") { Description = "The data directories of the stopped members.", Arity = ArgumentArity.OneOrMore };
        var logs = new Option<string[]>("--wal-dir") { Description = "The log of a member that ran with --wal-dir. Repeat it for each." };
        var history = new Option<string?>("--history") { Description = "If the directories hold two histories: a directory with the history to save." };
        var command = new Command(
            "salvage",
            "Save every key that one of several damaged members can still read, and list the others. Exits with status 1 if anything is missing or uncertain.")
        {
            file, directories, logs, history,
        };
        command.SetAction(parsed =>
        {
            bool isWhole = false;
            int code = SnapshotCommand.Try(
                parsed,
                () => isWhole = Run(
                    parsed.InvocationConfiguration, parsed.GetRequiredValue(file), parsed.GetRequiredValue(directories), parsed.GetValue(logs) ?? [],
                    parsed.GetValue(history)));
            return code == ExitCode.Done && !isWhole ? ExitCode.Refused : code;
        });
        return command;
    }

    private static bool Run(InvocationConfiguration console, string path, string[] directories, string[] logs, string? history)
    {
        var sinceTold = Stopwatch.StartNew();
        SalvageReport report = SnapshotSalvage.Run(directories, logs, history, path, keys =>
        {
            if (sinceTold.Elapsed >= ProgressInterval)
            {
                sinceTold.Restart();
                console.Error.WriteLine($"{Texts.Number(keys)} keys read");
            }
        });
        static string Line(string what, ByteString key) => $"{what}: {Texts.Quote(key)}";
        string[] gaps =
        [
            .. report.Missing.Select(static key => Line("missing", key)),
            .. report.MaybeStale.Select(static key => Line("may be out of date", key)),
            .. report.Problems,
        ];
        Array.ForEach(gaps, console.Output.WriteLine);
        string verdict = gaps.Length == 0 ? "nothing is missing" : "see above for what is missing or uncertain";
        console.Output.WriteLine($"saved {Texts.Number(report.Saved)} keys at revision {Texts.Number(report.Revision)} to {path}; "
            + $"{Texts.Number(report.Replayed)} log entries replayed; {verdict}");
        return gaps.Length == 0;
    }
}
