using System.CommandLine;
using System.Security.Cryptography;
using Veche.Cli.Client;
using Veche.Drills;
using Veche.Remote;
using Veche.Server.Semantics;
using Veche.Store.Writing;
using static Veche.Drills.Refusals;

namespace Veche.Cli.Drills;

/// <summary>The command line of a drill, and its limits.</summary>
internal sealed class DrillOptions
{
    private const int MinRate = 20;
    private const int MaxRate = 2000;
    private static readonly TimeSpan MaxTime = TimeSpan.FromHours(1);

    private readonly Argument<string[]> _plans = new("PLAN")
    {
        HelpName = "PLAN",
        Description = $"The plans to run, in order. Default: move-leader.\n{string.Join(", ", DrillPlan.All.Select(static plan => plan.Name))}.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _writeConcern = Text("--write-concern", "The write concern of puts, such as leader. Default: the cluster's.");
    private readonly Option<string?> _readConcern = Text("--read-concern", "The read concern, such as stale. Default: the cluster's.");
    private readonly Option<string?> _prefix = Text("--prefix", "The drill's keys go below a new, random name under this prefix. Default: /veche-drill/.");
    private readonly Option<string?> _duration = Text("--duration", "How long each fault, or the plan record, lasts. Default: the plan's; at most 1h.");
    private readonly Option<string?> _requestTimeout = Text("--request-timeout", "How long the drill's clients wait for a reply. Default: 1s.");
    private readonly Option<string?> _maxPause =
        Text("--max-pause", "Undo the fault and fail when no write commits for this long. Default: ten election timeouts, at least 10s.");
    private readonly Option<string?> _zone = Text("--zone", "The zone that zone-loss kills, or its members, as in m1,m2. Default: the leader's zone.");
    private readonly Option<string?> _recovery = Text("--recovery-timeout", "How long to wait for a command, and for members to be healthy. Default: 2m.");
    private readonly Option<int?> _rate = new("--rate") { Description = $"Maximum requests per second, from {MinRate} to {MaxRate}. Default: 200." };
    private readonly Option<bool> _allowOutage = new("--allow-outage") { Description = "Allow faults that leave no quorum." };
    private readonly Option<bool> _keepKeys = new("--keep-keys") { Description = "Leave the drill's keys in the cluster." };
    private readonly Dictionary<Fault, (Option<string?> Cause, Option<string?> Undo)> _commands = new()
    {
        [Fault.Kill] = (Shell("--kill", "kills the member in $MEMBER_NAME, $MEMBER_ID, $MEMBER_HOST and $MEMBER_PEER_PORT"), Shell("--start", "undoes --kill")),
        [Fault.Freeze] = (Shell("--freeze", "suspends the member's process"), Shell("--resume", "undoes --freeze")),
        [Fault.Cut] = (Shell("--cut", "cuts the member off from the peers in $OTHER_HOSTS"), Shell("--heal", "undoes --cut")),
        [Fault.Slow] = (Shell("--slow", "slows the member's network, disk or CPU"), Shell("--restore", "undoes --slow")),
    };

    public DrillOptions(Command command)
    {
        _readConcern.Aliases.Add("--consistency");
        command.Add(_plans.AcceptOnlyFromAmong([.. DrillPlan.All.Select(static plan => plan.Name)]));
        List<Option> options = [DryRun, Out, .. Shown, .. Commands];
        options.ForEach(command.Add);
    }

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "Check the plans and show what they would run. Changes nothing." };

    public Option<string?> Out { get; } = Text("--out", "A new directory for the history, the result and the report. Default: drill-DATE-TIME-ID.");

    private Option[] Shown => [_writeConcern, _readConcern, _prefix, _rate, _duration, _requestTimeout, _maxPause, _recovery, _zone, _allowOutage, _keepKeys];

    private IEnumerable<Option> Commands => _commands.Values.SelectMany(static pair => new[] { pair.Cause, pair.Undo });

    /// <exception cref="CommandFailedException">A value is wrong, or a plan lacks its commands.</exception>
    public DrillSettings Read(ParseResult parsed)
    {
        DrillPlan[] plans = [.. (parsed.GetValue(_plans) ?? []).Select(static name => DrillPlan.All.First(plan => plan.Name == name))
            .DefaultIfEmpty(DrillPlan.All[0])];
        TimeSpan? Time(Option<string?> option) => parsed.GetValue(option) is not { } text ? null
            : Timeouts.Parse(text, option.Name) is var time && time <= MaxTime ? time
            : throw Refusal($"{option.Name} {text}: must be at most 1h");
        string CommandOf(DrillPlan plan, Option<string?> option) => parsed.GetValue(option)?.Trim() is { Length: > 0 } text ? text : throw LacksCommands(plan);
        bool mayUseDev = parsed.GetResult(_commands[Fault.Kill].Cause) is null && parsed.GetResult(_commands[Fault.Kill].Undo) is null;
        if (parsed.GetResult(_zone) is not null && plans.All(static plan => plan.Victims != Victims.Zone))
        {
            throw Refusal("only the plan zone-loss uses --zone");
        }

        if (plans is [{ Fault: Fault.None or Fault.Transfer }] && Commands.FirstOrDefault(option => parsed.GetResult(option) is not null) is { } unused)
        {
            throw Refusal($"{plans[0].Name} does not use {unused.Name}: name a plan that does, such as `veche drill failover`");
        }

        string run = FormattableString.Invariant($"{DateTime.UtcNow:yyyyMMdd-HHmmss}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");
        return new DrillSettings
        {
            Plans = plans,
            Commands = plans.Where(plan => _commands.ContainsKey(plan.Fault) && !(plan.Fault == Fault.Kill && mayUseDev))
                .DistinctBy(static plan => plan.Fault)
                .ToDictionary(static plan => plan.Fault, plan => (CommandOf(plan, _commands[plan.Fault].Cause), CommandOf(plan, _commands[plan.Fault].Undo))),
            Prefix = $"{(parsed.GetValue(_prefix) ?? DrillSettings.DefaultParent).TrimEnd('/')}/{run}/",
            Rate = (parsed.GetValue(_rate) ?? 200) is >= MinRate and <= MaxRate and int rate
                ? rate
                : throw Refusal($"--rate must be from {MinRate} to {MaxRate}"),
            Duration = Time(_duration),
            RequestTimeout = Time(_requestTimeout) ?? TimeSpan.FromSeconds(1),
            GivenMaxPause = Time(_maxPause),
            GivenRecoveryTimeout = Time(_recovery),
            Zone = parsed.GetValue(_zone),
            WriteConcern = ConcernOf(parsed, _writeConcern, static text => WriteConcern.Parse(text)),
            ReadConcern = ConcernOf(parsed, _readConcern, static text => ReadConcern.Parse(text == "serializable" ? "stale" : text)),
            AllowsOutage = parsed.GetValue(_allowOutage),
            KeepsKeys = parsed.GetValue(_keepKeys),
        };
    }

    public CommandFailedException LacksCommands(DrillPlan plan) =>
        Refusal($"{plan.Name} needs the commands {_commands[plan.Fault].Cause.Name} and {_commands[plan.Fault].Undo.Name}: docs/drills.md has examples");

    /// <summary>For the report, without the user and the operator's commands, which may hold secrets.</summary>
    public string Show(ParseResult parsed) => string.Join(' ', (IEnumerable<string>)
    [
        "veche drill", .. parsed.GetValue(_plans) ?? [],
        .. Shown.SelectMany(option => parsed.GetResult(option) is { Implicit: false } given
            ? given.Tokens.Select(static token => Texts.Quote(RecordingClient.Bytes(token.Value))).Prepend(option.Name)
            : []),
        .. Commands.Where(option => parsed.GetResult(option) is not null).Select(static option => $"{option.Name} COMMAND"),
    ]);

    private static string? ConcernOf(ParseResult parsed, Option<string?> option, Func<string, object> parse)
    {
        try
        {
            return parsed.GetValue(option) is { } text ? parse(text).ToString() : null;
        }
        catch (FormatException exception)
        {
            throw Refusal($"{option.Name}: {exception.Message}");
        }
    }

    private static Option<string?> Text(string name, string description) => new(name) { Description = description };

    private static Option<string?> Shell(string name, string effect) => new(name) { Description = $"Shell command that {effect}.", HelpName = "command" };
}
