using System.CommandLine;
using System.Globalization;
using System.Text;
using Veche.Checking;
using Veche.Checking.Histories;
using Veche.Checking.Models;
using Veche.Cli.Performance;
using Veche.Remote;

namespace Veche.Cli;

/// <summary><c>veche check</c>: judges a history that was recorded anywhere.</summary>
internal static class CheckCommand
{
    public static Command Create()
    {
        var path = new Argument<string>("history") { Description = "A file of JSON lines, a JSON array, Jepsen's EDN or log; or - for standard input." };
        var model = new Option<string>("--model") { Description = "The data model to check the history against.", Required = true };
        model.AcceptOnlyFromAmong("register", "cas-register", "kv", "list-append", "set", "mutex");
        var initial = new Option<string?>("--initial") { Description = "The value, in JSON, that every key has at the start. Default: none." };
        var ignoreNullReads = new Option<bool>("--ignore-null-reads") { Description = "Accept a read of null in any state of a register, as Knossos does." };
        var seconds = new Option<double>("--time-limit")
        {
            Description = "Seconds to search before the verdict is unknown.",
            DefaultValueFactory = static _ => 60
        };
        var megabytes = new Option<int>("--memory-limit")
        {
            Description = "MiB that the search may use before the verdict is unknown.",
            DefaultValueFactory = static _ => 1024
        };
        seconds.Validators.Add(static result =>
        {
            if (result.Tokens is [{ } given] && double.TryParse(given.Value, CultureInfo.InvariantCulture, out double limit) && limit is not (> 0 and < 1e9))
            {
                result.AddError("--time-limit must be a positive number of seconds");
            }
        });
        megabytes.Validators.Add(static result =>
        {
            if (result.GetValueOrDefault<int>() <= 0)
            {
                result.AddError("--memory-limit must be a positive number of MiB");
            }
        });
        var command = new Command("check", "Check the consistency of a recorded history. Exit status: 0 valid, 1 invalid, 2 unknown, 3 bad input.")
        {
            path,
            model,
            initial,
            ignoreNullReads,
            seconds,
            megabytes,
            PerformanceCommand.Create(),
            DataScaleCommand.Create()
        };
        command.SetAction(parsed => Run(
            parsed.GetRequiredValue(path),
            parsed.GetRequiredValue(model),
            parsed.GetValue(initial),
            parsed.GetValue(ignoreNullReads),
            new CheckLimits { Time = TimeSpan.FromSeconds(parsed.GetValue(seconds)), MemoryBytes = (long)parsed.GetValue(megabytes) << 20 },
            parsed.InvocationConfiguration.Output,
            parsed.InvocationConfiguration.Error));
        return command;
    }

    private static int Run(string path, string modelName, string? initial, bool ignoreNullReads, CheckLimits limits, TextWriter output, TextWriter error)
    {
        try
        {
            if (initial is not null && modelName is "set" or "mutex")
            {
                throw new FormatException("a set starts empty and a mutex starts free; leave out --initial");
            }

            if (ignoreNullReads && modelName is not ("register" or "cas-register"))
            {
                throw new FormatException("--ignore-null-reads is only for the models register and cas-register; leave it out");
            }

            using Stream source = path == "-" ? Console.OpenStandardInput() : File.OpenRead(path);
            History history = HistoryReader.Read(source);
            history = ignoreNullReads ? WithoutNullReads(history) : history;
            HistoryVerdict verdict = HistoryChecker.Check(history, ModelOf(modelName), limits, InitialOf(initial, history.Symbols));
            return Tell(
                verdict.Verdict == Verdict.Valid && WhyNothingWasSeen(history) is { } reason ? new HistoryVerdict(Verdict.Unknown, reason, [], []) : verdict,
                output);
        }
        catch (HistoryFormatException exception)
        {
            error.WriteLine($"veche: {path}: {exception.Message}");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException)
        {
            error.WriteLine($"veche: {exception.Message}");
        }

        return JudgeExitCode.BadInput;
    }

    private static History WithoutNullReads(History history) => history with
    {
        Operations = [.. history.Operations.Where(static operation => operation is not { Kind: OperationKind.Read, Value: Symbols.Null, Parts: [] })]
    };

    /// <summary>Every rule holds where nothing is known to have happened; that says nothing about a system.</summary>
    private static string? WhyNothingWasSeen(History history) => history.Operations.Count == 0 ? "there is no operation in the history"
        : history.Operations.All(static operation => operation.Outcome != Outcome.Ok)
            ? $"none of {history.Operations.Count} operations is known to have happened, so there is nothing to check"
        : null;

    private static int Tell(HistoryVerdict verdict, TextWriter output)
    {
        string name = verdict.Verdict switch { Verdict.Valid => "valid", Verdict.Invalid => "invalid", _ => "unknown" };
        output.WriteLine($"{name}: {verdict.Summary}");
        foreach (string line in verdict.CounterExample)
        {
            output.WriteLine(line);
        }

        return (int)verdict.Verdict;
    }

    private static HistoryModel ModelOf(string name) => name switch
    {
        "register" => HistoryModel.Register,
        "cas-register" => HistoryModel.CasRegister,
        "kv" => HistoryModel.KeyValue,
        "set" => HistoryModel.Set,
        "mutex" => HistoryModel.Mutex,
        _ => HistoryModel.ListAppend,
    };

    // The reader of histories is the one that knows how JSON becomes a symbol.
    private static int InitialOf(string? json, Symbols symbols)
    {
        try
        {
            return json is null ? Symbols.Null : symbols.OfJson(Encoding.UTF8.GetBytes(json));
        }
        catch (FormatException)
        {
            throw new FormatException($"--initial {json} is not a JSON string, number, true, false or null");
        }
    }
}
