using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Systems.Coordination;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Postgres;

/// <summary>PostgreSQL with streaming replication, and Patroni beside each server.</summary>
internal sealed class PostgresSystem : LabSystem
{
    /// <summary>Patroni raises smaller values to these, in seconds.</summary>
    private const long MinTimeToLive = 20, MinRetryTimeout = 3;

    internal static readonly ChoiceSetting SynchronousCommit = new(
        "synchronous_commit",
        "on",
        ["off", "local", "remote_write", "on", "remote_apply"],
        "What a commit waits for. While no standby is synchronous, everything from local up is the same.")
    {
        IsPerRequest = true,
        Synonyms = [("true", "on"), ("yes", "on"), ("1", "on"), ("false", "off"), ("no", "off"), ("0", "off")],
    };

    internal static readonly NumberSetting WalWriterDelay = new(
        "wal_writer_delay", 200, 1, 10_000, "ms", "How often the log is synced for commits that do not wait.");

    internal static readonly NumberSetting TimeToLive = new("ttl", 30, 1, 3_600, "s", "How long the leader key lasts after it was renewed last.");

    internal static readonly NumberSetting LoopWait = new("loop_wait", 10, 1, 3_600, "s", "How often Patroni looks after its server.");

    internal static readonly NumberSetting RetryTimeout = new(
        "retry_timeout", 10, 1, 3_600, "s", "How long Patroni tries to reach the coordination service before it gives up.");

    internal static readonly ChoiceSetting SynchronousMode = new(
        "synchronous_mode",
        "false",
        ["false", "true", "quorum"],
        "Patroni makes one standby synchronous and promotes no other. With quorum any one standby will do, and a failover has to hear from all.")
    {
        Synonyms = [("on", "true"), ("yes", "true"), ("1", "true"), ("off", "false"), ("no", "false"), ("0", "false")],
    };

    internal static readonly NumberSetting NodeCount = new(
        "synchronous_node_count", 1, 1, StandbyList.MaxRequired, "standbys", "How many standbys synchronous_mode makes synchronous, if there are so many.");

    internal static readonly NumberSetting NoSync = new(
        "tags.nosync", 0, 0, 7, "servers", "So many of the last servers have this tag: synchronous_mode neither chooses nor promotes them. true is one.")
    {
        Aliases = ["nosync"],
        Words = new Dictionary<string, long> { ["true"] = 1, ["false"] = 0 },
    };

    internal static readonly SwitchSetting Strict = new(
        "synchronous_mode_strict", false, "Without a standby that can be synchronous, commits wait; otherwise the primary goes on alone.");

    internal static readonly SwitchSetting Failsafe = new(
        "failsafe_mode", false, "Without the coordination service the primary goes on if every member answers it.");

    internal static readonly ChoiceSetting Watchdog = new(
        "watchdog.mode", "automatic", ["off", "automatic"], "A watchdog takes the power from the machine when Patroni hangs while its server is primary.")
    {
        Synonyms = [("required", "automatic")],
    };

    internal static readonly ChoiceSetting StandbyNames = new(
        "synchronous_standby_names",
        "none",
        StandbyList.Choices,
        "Which standbys are synchronous without synchronous_mode: so many that are named (FIRST), the quickest (ANY), or the first that are connected (*). "
        + "PostgreSQL's syntax works too, such as 'ANY 2 (a, b, c)'.")
    {
        Simplify = StandbyList.Simplify,
    };

    internal static readonly NumberSetting CancelAfter = new(
        "cancel.after",
        0,
        0,
        3_600_000,
        "ms",
        "A client cancels a commit that has waited for so long; 0 for never. Not a setting of PostgreSQL: it is what people do.");

    internal static readonly ChoiceSetting Reads = new(
        "target_session_attrs",
        "read-write",
        ["read-write", "any", "standby", "prefer-standby"],
        "Where clients read: at the primary, at the server beside them, or at a standby. libpq's own default is any.")
    {
        IsPerRequest = true,
        Synonyms = [("primary", "read-write"), ("read-only", "standby")],
    };

    /// <inheritdoc/>
    public override string Name => "postgresql";

    /// <inheritdoc/>
    public override string Title => "PostgreSQL with Patroni";

    /// <inheritdoc/>
    public override string Scope =>
        "A primary that ships its log, timelines, Patroni as a process of its own beside each server, a coordination service of one process (dcs), and a watchdog for each machine. Left out: visibility rules of transactions (commits show in their order), slots, cascades, maximum_lag_on_failover.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
    [
        SynchronousCommit, WalWriterDelay, TimeToLive, LoopWait, RetryTimeout, SynchronousMode, Strict, Failsafe, Watchdog, StandbyNames, CancelAfter, Reads,
        NodeCount, NoSync,
        new InertSetting("data_checksums", "disks lose data, but never damage them") { Like = InertSetting.Switch, Aliases = ["data-checksums"] },
        new InertSetting("statement_timeout", "it does not end a commit that waits for a standby; cancel.after is a client that does"),
        .. InertSetting.Amounts("a transaction is one write, and its client gives up after 5 s", "transaction_timeout", "idle_in_transaction_session_timeout"),
        .. InertSetting.Amounts(InertSetting.NoLoad, "wal_keep_size", "wal_buffers"),
        new InertSetting("max_wal_senders", "every standby may connect"),
        new InertSetting("wal_level", "replica and logical both let standbys stream the log")
        {
            Like = new ChoiceSetting(string.Empty, string.Empty, ["replica", "logical"], string.Empty) { Synonyms = [("hot_standby", "replica")] },
        },
        new InertSetting("maximum_lag_on_failover", "records have no size, so a standby may be promoted however far it lags"),
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("asynchronous, as by default"),
        Variation.Of("synchronous_commit=off", ("synchronous_commit", "off")),
        Variation.Of("one synchronous standby", ("synchronous_mode", "true")),
        Variation.Of("the same, strict", ("synchronous_mode", "true"), ("synchronous_mode_strict", "true")),
        Variation.Of("ANY 1 of the standbys", ("synchronous_standby_names", "ANY-1")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["target_session_attrs"] = "read-write" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["ttl"] = Text(Math.Max(MinTimeToLive, milliseconds / 1000)),
        ["loop_wait"] = "1",
        ["retry_timeout"] = Text(MinRetryTimeout),
    };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        bool hasStandby = settings[StandbyNames] != "none" || settings[SynchronousMode] != "false";
        if (AdjustedTimes(settings) is { } adjusted)
        {
            yield return adjusted;
        }

        if (settings[Strict] && settings[SynchronousMode] == "false")
        {
            yield return new Interaction("synchronous_mode_strict has no effect without synchronous_mode");
        }

        if (settings[StandbyNames] != "none" && settings[SynchronousMode] != "false")
        {
            yield return new Interaction("with synchronous_mode Patroni sets synchronous_standby_names itself, so the given value is ignored");
        }

        if ((settings[NodeCount] > 1 || settings[NoSync] > 0) && settings[SynchronousMode] == "false")
        {
            yield return new Interaction("synchronous_node_count and the tag nosync have no effect without synchronous_mode");
        }

        if (settings[NodeCount] > 1 && settings[SynchronousMode] == "quorum")
        {
            yield return new Interaction("the model keeps the quorum at synchronous_node_count while standbys are away, where Patroni lowers it");
        }

        if (settings[SynchronousMode] == "false" && StandbyList.RequiredBy(settings[StandbyNames]) >= servers)
        {
            yield return new Interaction($"synchronous_standby_names asks for more than the {servers - 1} standbys that there are, so commits wait for ever");
        }

        if (!hasStandby && settings[SynchronousCommit].StartsWith("remote", StringComparison.Ordinal))
        {
            yield return new Interaction("no standby is synchronous, so this synchronous_commit is the same as local");
        }

        if (hasStandby && (settings[SynchronousCommit] is "off" or "local"))
        {
            yield return new Interaction("with this synchronous_commit a commit does not wait for the synchronous standby");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        int[] agents = [];
        int keeper = -1;
        int[] servers = deployment.AddToEach("server", (_, number) => new PostgresServer(agents[number], deployment.Settings));
        int[] watchdogs = deployment.AddToEach("watchdog", (_, number) => new WatchdogDevice(servers[number], deployment.Settings), hasOwnPower: true);
        agents = deployment.AddToEach("patroni", (all, number) => new Patroni(all, servers, keeper, watchdogs[number], number, deployment.Settings));
        keeper = deployment.Add("dcs", deployment.Servers + 1, static () => new Keeper());
        deployment.OpenTo(servers);
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Patroni enforces its minimums and <c>loop_wait + 2 * retry_timeout &lt;= ttl</c> by adjusting the values, loop_wait first.</summary>
    private static Interaction? AdjustedTimes(SettingValues settings)
    {
        long ttl = Math.Max(settings[TimeToLive], MinTimeToLive);
        long retry = Math.Max(settings[RetryTimeout], MinRetryTimeout);
        (long loop, retry) = 1 + (2 * retry) > ttl ? (1, (ttl - 1) / 2) : (Math.Min(settings[LoopWait], ttl - (2 * retry)), retry);
        return (ttl, loop, retry) == (settings[TimeToLive], settings[LoopWait], settings[RetryTimeout])
            ? null
            : new Interaction($"Patroni needs ttl >= 20, retry_timeout >= 3 and loop_wait + 2 * retry_timeout <= ttl, so it uses ttl={ttl} loop_wait={loop} retry_timeout={retry}")
            {
                Overrides = new Dictionary<string, string> { [TimeToLive.Name] = Text(ttl), [LoopWait.Name] = Text(loop), [RetryTimeout.Name] = Text(retry) },
            };
    }
}
