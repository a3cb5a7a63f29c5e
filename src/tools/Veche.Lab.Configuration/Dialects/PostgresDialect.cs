using System.Globalization;
using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Postgres;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>postgresql.conf</c>, Patroni's own file, the output of <c>patronictl show-config</c>, and a connection URI.</summary>
internal sealed class PostgresDialect : Dialect
{
    private const string Misplaced = "outside of bootstrap.dcs";
    private const string SynchronousReplicas = "POSTGRESQL_NUM_SYNCHRONOUS_REPLICAS";
    private const long DefaultMaxLagBytes = 1 << 20;

    /// <summary>Patroni takes these only from its dynamic configuration.</summary>
    private static readonly string[] Dynamic =
    [
        "ttl", "loop_wait", "retry_timeout", "synchronous_mode", "synchronous_mode_strict", "synchronous_node_count", "failsafe_mode",
        "maximum_lag_on_failover",
    ];

    /// <summary>Where a parameter is set, from the weakest to the strongest.</summary>
    private enum Level
    {
        File,
        Bootstrap,
        Dynamic,
        Local,
        AlterSystem,
        Session,
    }

    public override string[] Systems => ["postgresql"];

    public override string[] FileNames => ["postgres", "patroni"];

    public override Notation Lines => Notation.Postgres;

    protected override string[] Marks =>
    [
        "loop_wait", "synchronous_mode", "synchronous_commit", "synchronous_standby_names", "shared_buffers", "wal_level", "listen_addresses", "max_wal_size",
        "restapi.listen", "postgresql.data_dir", "tags.nosync", ConnectionString.PostgresHosts,
    ];

    protected override string[] Images =>
        ["postgres", "postgresql", "postgresql-repmgr", "postgis", "pgvector", "timescaledb*", "spilo*", Operators.CloudNativePg];

    protected override string[] Programs => ["postgres", "patroni"];

    protected override string[] Tools => ["psql", "pg_dump", "pg_restore", "pgbench"];

    public override string[] DecisiveNames => ["synchronous_commit", "synchronous_standby_names", "synchronous_mode", "fsync", "nofailover"];

    public override bool Recognizes(Document document) =>
        base.Recognizes(document) || document.Entries.Any(static entry => After("bootstrap.dcs.", entry.Path) is not null);

    public override bool IsServer(Document document) => base.IsServer(document) || (document.Service is { IsJob: false } && IsPatroni(document));

    public override Key KeyOf(Document document, Entry entry)
    {
        if (document.IsService || entry.Notation == Notation.Flag)
        {
            string setting = entry.Name switch
            {
                "POSTGRESQL_SYNCHRONOUS_COMMIT_MODE" => "synchronous_commit",
                "POSTGRESQL_FSYNC" => "fsync",
                _ when entry.Notation == Notation.Flag => entry.Name.Replace('-', '_'),
                var other => other,
            };
            return new Key(setting, (int)(entry.Notation == Notation.Flag ? Level.Session : Level.File));
        }

        if (entry.Notation != Notation.Yaml)
        {
            Level ofFile = entry.File.EndsWith(".auto.conf", StringComparison.Ordinal) ? Level.AlterSystem : Level.File;
            return new Key(entry.Name, (int)(entry.Notation == Notation.Uri ? Level.Session : ofFile));
        }

        bool isLocal = document.Sections.Overlaps(["scope", "name", "restapi", "bootstrap"]);
        (string path, Level level) = After("bootstrap.dcs.", entry.Path) is { } inner
            ? (inner, Level.Bootstrap)
            : (entry.Path, isLocal ? Level.Local : Level.Dynamic);
        bool isMisplaced = Dynamic.Contains(entry.Name) && (level == Level.Local || path != entry.Name) && !document.IsOverride;
        string name = After("postgresql.parameters.", path)?.ToLowerInvariant() ?? After("postgresql.recovery_conf.", path) ?? path;
        return new Key(isMisplaced ? Misplaced : name, (int)level);
    }

    /// <summary>Debian's template has the address of the coordination service there.</summary>
    public override string? AssumptionFor(Entry unread) => unread.Value == "$(DCS_CONFIG)" ? "@DCS_CONFIG@ is only an address" : null;

    public override bool Refines(string name, string value) =>
        name is "maximum_lag_on_failover" or "max_wal_senders" || (name == PostgresSystem.StandbyNames.Name && value.Contains('(', StringComparison.Ordinal));

    public override void Read(Reading reading)
    {
        bool hasPatroni = reading.Documents.Any(IsPatroni);
        reading.Setup.Unavailable.AddRange(hasPatroni || reading.Documents.Count == 0 ? [PostgresSystem.StandbyNames.Name] : Dynamic);
        reading.Assume(hasPatroni ? "PostgreSQL 15 and Patroni 4.0, with the same settings in the running DCS" : "PostgreSQL 15, with failover by Patroni 4.0");
        reading.Use(PostgresSystem.SynchronousCommit);
        reading.Use(PostgresSystem.SynchronousMode);
        reading.Use(PostgresSystem.Strict);
        reading.Use(PostgresSystem.NodeCount);
        reading.Use(PostgresSystem.Failsafe);
        reading.Use(PostgresSystem.WalWriterDelay, Values.Time(1));
        reading.Use(PostgresSystem.TimeToLive);
        reading.Use(PostgresSystem.LoopWait);
        reading.Use(PostgresSystem.RetryTimeout);
        reading.Use(PostgresSystem.Watchdog, new Values(
            "off, automatic or required", static text => text.ToLowerInvariant() is "auto" or "automatic" or "require" or "required" ? "automatic" : "off"));
        if (reading.All(ConnectionString.PostgresHosts).Any(static hosts => hosts.Value != "1") && !reading.Has("targetServerType"))
        {
            reading.Default(PostgresSystem.Reads, "any");
        }

        reading.Use(PostgresSystem.Reads, doubt: Doubt.Reads);
        ReadStandbys(reading);
        reading.AssumeDefaults("the default", PostgresSystem.SynchronousMode);
        reading.AssumeDefaults("clients with", PostgresSystem.SynchronousCommit, PostgresSystem.Reads);
        reading.Assume(
            reading.Setup.Settings[PostgresSystem.Watchdog] == "off" ? "standbys lag by under 1 MiB" : "a watchdog device; standbys lag by under 1 MiB");
        if (!reading.Documents.Any(static document => document.Name.EndsWith(".auto.conf", StringComparison.Ordinal)))
        {
            reading.Assume("no ALTER SYSTEM");
        }

        foreach (Entry entry in reading.Consult(Misplaced))
        {
            reading.Assume($"Patroni ignores {entry.Name} at {entry.Place}: it belongs directly under bootstrap.dcs");
        }

        if (reading is { IsInstallation: true, Setup.Servers: > 1 } && reading.Setup.Settings[PostgresSystem.SynchronousMode] == "true")
        {
            reading.Setup.Notes.Add("Patroni promotes only a synchronous standby: if the primary loses that and then dies, an operator must fail over. "
                + "Replacing that standby can stop writes for up to ttl, longer than in the model");
        }

        FindGaps(reading);
        if (!hasPatroni && reading is { Containers: [var first, ..], Setup.Servers: > 1 })
        {
            reading.Gap(first.Service!.Origin, "the model fails over as Patroni does, and this has no Patroni", Doubt.All & ~Doubt.Lost, During.Faults);
        }
    }

    public override Edit Spell(Reading reading, string name, string value) =>
        name == PostgresSystem.StandbyNames.Name ? reading.Containers is [{ Service.Image: Operators.CloudNativePg } cluster]
            ? new Edit($"{cluster.Name}, under spec.postgresql", "synchronous: {method: any, number: 1}")
            : new Edit(FileWith(reading, "postgresql.conf", "wal_level"), "synchronous_standby_names = 'ANY 1 (*)'")
        : !Dynamic.Contains(name) ? InPlace(reading, name, value) ?? new Edit("postgresql.conf", $"{name} = {value}")
        : reading.Containers is [{ Resource: not null } resource] ? new Edit($"{resource.Name}, under spec.patroni", $"{name}: {value}")
        : new Edit(
            reading.Documents.FirstOrDefault(static document => document.Sections.Contains("bootstrap")) is { } file
                ? $"{file.Name}, under bootstrap.dcs (if running: patronictl edit-config)"
                : "patronictl edit-config",
            $"{name}: {value}");

    private static bool IsPatroni(Document document) => document.Service is { } service
        ? service.Program.Contains("patroni", StringComparison.Ordinal) || service.Program.StartsWith("spilo", StringComparison.Ordinal)
            || document.Names.Any(static name => (After("PATRONI_", name) ?? After("SPILO_", name)) is not null)
        : document.Sections.Count > 0;

    private static void ReadServers(Reading reading, int standbys)
    {
        int members = reading.DocumentsWith("name").Length;
        if (reading.Containers.Count > 0)
        {
            reading.CountContainers(
                reading.Containers, standbys > 0 || reading.Containers.Any(static server => server.Resource is not null || IsPatroni(server))
                || Mention(reading.Documents, "replica", "replication", "standby", "slave", "secondary", "basebackup", "repmgr"));
        }
        else if (members > Math.Max(1, standbys))
        {
            reading.Servers(members, "each has a file");
        }
        else
        {
            reading.GuessServers(atLeast: standbys + 1);
        }
    }

    private static void ReadStandbys(Reading reading)
    {
        bool isManaged = reading.Setup.Settings[PostgresSystem.SynchronousMode] != "false";
        if (isManaged)
        {
            // Patroni overwrites it.
            reading.Consult(PostgresSystem.StandbyNames.Name);
        }
        else
        {
            reading.Consult(PostgresSystem.NoSync.Name);

            if (reading.Effective(SynchronousReplicas).FirstOrDefault(static count => count.Value != "0") is { } replicas)
            {
                reading.Set(PostgresSystem.StandbyNames, $"{Reading.Parse(SynchronousReplicas, replicas, Values.Integer)} (*)", replicas);
            }

            // A local parameter holds only while that server is the primary.
            if (reading.All(PostgresSystem.StandbyNames.Name).All(static entry => entry.Section == "postgresql.parameters"))
            {
                reading.Peers = reading.DocumentsWith("name");
            }

            reading.Use(
                PostgresSystem.StandbyNames, new Values("a list such as 'ANY 2 (a, b, c)', with enough names", static text => StandbyList.Parse(text)?.Choice));
        }

        Entry? names = reading.OriginOf(PostgresSystem.StandbyNames.Name);
        StandbyList? list = names is null or { Name: SynchronousReplicas } ? null : StandbyList.Parse(names.Value);
        int standbys = isManaged
            ? (int)reading.Setup.Settings[PostgresSystem.NodeCount]
            : list?.Listed ?? StandbyList.RequiredBy(reading.Setup.Settings[PostgresSystem.StandbyNames]);
        ReadServers(reading, standbys);
        if (list?.Listed > list?.Required && list.Listed < reading.Setup.Servers - 1)
        {
            reading.Gap(names, "synchronous_standby_names chooses among some of the standbys, and the model among all", Doubt.All, During.Faults);
        }

        if (isManaged && reading.Effective("tags.nosync").Where(static tag => On.Contains(tag.Value, StringComparer.OrdinalIgnoreCase)).ToArray()
            is [var first, ..] tagged)
        {
            reading.Set(PostgresSystem.NoSync, Values.Text(Math.Min(tagged.Length, reading.Setup.Servers)), first);
            reading.Assume("servers without a file have no tag nosync");
        }
    }

    private static void FindGaps(Reading reading)
    {
        reading.Unmodelled("fsync", ["on", .. On], Doubt.Kept | Doubt.Recovery, During.PowerLoss);
        reading.Unmodelled("full_page_writes", ["on", .. On], Doubt.Kept | Doubt.Recovery, During.PowerLoss);
        if (reading.Setup.Settings[PostgresSystem.Watchdog] != "off")
        {
            reading.Unmodelled("watchdog.safety_margin", ["5"], Doubt.Duration);
        }

        reading.Unmodelled("recovery_min_apply_delay", ["0"], Doubt.Duration | Doubt.Reads, During.Always);
        reading.Unmodelled("targetServerType", ["primary", "master"], Doubt.Reads, During.Always);
        reading.Unmodelled("postgresql.custom_conf", [], Doubt.All, During.Always);
        Array.ForEach(["pause", "tags.nofailover", "tags.nostream"], key => reading.Unmodelled(key, Off, Doubt.All));
        Array.ForEach(["tags.failover_priority", "tags.sync_priority"], key => reading.Unmodelled(key, ["1"], Doubt.All));
        Array.ForEach(["tags.replicatefrom", "standby_cluster.host", "standby_cluster.restore_command", "citus.group"],
            key => reading.Unmodelled(key, [string.Empty], Doubt.All));
        if (reading.Setup.Servers > 1)
        {
            reading.Unmodelled("wal_level", ["replica", "logical", "hot_standby", "archive"], Doubt.All);
            AtLeast("max_wal_senders", reading.Setup.Servers - 1, Doubt.All);
            AtLeast("maximum_lag_on_failover", DefaultMaxLagBytes, Doubt.Recovery);
            Array.ForEach(["primary_start_timeout", "master_start_timeout"], key => AtLeast(key, 1, Doubt.Kept | Doubt.Duration));
        }

        foreach (Entry entry in reading.Consult("options")
            .Where(static options => options.Value.Contains("synchronous_commit", StringComparison.OrdinalIgnoreCase)))
        {
            reading.Gap(entry, "options sets synchronous_commit, and is not read; move it to --set");
        }

        if (reading.Setup.Settings[PostgresSystem.SynchronousMode] == "quorum" && reading.Setup.Settings[PostgresSystem.NodeCount] > 1)
        {
            reading.Gap(reading.OriginOf("synchronous_node_count"),
                "Patroni lowers its quorum while standbys are away, which is not modelled", Doubt.Recovery, During.Faults);
        }

        void AtLeast(string key, long min, Doubt doubt)
        {
            if (reading.Effective(key, doubt).FirstOrDefault(entry => long.TryParse(entry.Value, CultureInfo.InvariantCulture, out long number) && number < min)
                is { } low)
            {
                reading.Gap(low, $"{key} below {min} is not modelled", doubt, During.Faults);
            }
        }
    }
}
