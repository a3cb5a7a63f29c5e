using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Zab;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>zoo.cfg</c>, its dynamic file, and the flags of the JVM.</summary>
internal sealed class ZooKeeperDialect : Dialect
{
    private const string ServerList = "the list of servers";

    public override string[] Systems => ["zookeeper"];

    public override string[] FileNames => ["zoo"];

    protected override string[] Marks => ["tickTime", "initLimit", "syncLimit", "clientPort", "server.1", "forceSync", "db.autocreate"];

    protected override string[] Images => ["zookeeper", "*-zookeeper"];

    protected override string[] Programs => ["zkServer", "start-zookeeper"];

    protected override string[] Tools => ["zkCli", "zookeeper-shell"];

    public override string[] DecisiveNames => ["forceSync"];

    /// <summary>ZooKeeper makes a system property of each name that it does not know, with "zookeeper." before it. That overwrites a flag.</summary>
    public override Key KeyOf(Document document, Entry entry) =>
        entry.Notation == Notation.Flag && After("zookeeper.", entry.Name) is { } name ? new Key(name, -1)
        : new Key((After("ZOO_", entry.Name) ?? After("ZOOKEEPER_", entry.Name)) switch
        {
            "TICK_TIME" => "tickTime",
            "INIT_LIMIT" => "initLimit",
            "SYNC_LIMIT" => "syncLimit",
            "SERVERS" => ServerList,
            _ => document.NameOf(entry),
        });

    public override void Read(Reading reading)
    {
        reading.Assume("ZooKeeper 3.8");
        reading.Peers = reading.DocumentsWith("dataDir");
        reading.Default(ZabSystem.TickTime, reading.Containers.Count > 0 ? "2000" : "3000");
        reading.Use(ZabSystem.TickTime);
        reading.Use(ZabSystem.InitLimit);
        reading.Use(ZabSystem.SyncLimit);

        // Only these very words count: forceSync=false leaves the sync on.
        reading.Use(ZabSystem.ForceSync, new Values("yes or no", static text => text == "no" ? "false" : "true"), "forceSync");
        reading.Use(ZabSystem.AutoCreate, new Values("true or false", static text => Values.Boolean.Parse(text) ?? "false"), "db.autocreate");
        foreach (Entry entry in reading.Consult(ZabSystem.ForceSync.Name).Concat(reading.All(ZabSystem.AutoCreate.Name)))
        {
            reading.Assume($"ZooKeeper ignores {entry.Name} at {entry.Place}: in this file the name has no prefix");
        }

        Entry[] voters =
        [
            .. reading.Keys.Where(static key => After("server.", key) is not null).Select(key => reading.Consult(key).Last())
                .Where(static server => !server.Value.Contains(":observer", StringComparison.OrdinalIgnoreCase)),
        ];
        if (voters.Length == 0 && reading.Containers.Count > 0)
        {
            ReadContainers(reading);
        }
        else
        {
            reading.Servers(Math.Max(1, voters.Length), voters.Length > 0 ? "voters" : "there is no server.N", voters.FirstOrDefault());
        }

        if (voters.Length == 0 && reading.GivenServers is null && reading.All("dynamicConfigFile").FirstOrDefault() is { } dynamic)
        {
            reading.Gap(dynamic, "dynamicConfigFile lists the servers; give that file too, or --servers");
        }

        if (reading.Keys.FirstOrDefault(static key => (After("group.", key) ?? After("weight.", key)) is not null) is { } weighted)
        {
            reading.Gap(reading.All(weighted).First(), "groups and weights are not modelled", Doubt.All, During.Faults);
        }

        reading.Unmodelled("electionAlg", ["3"], Doubt.All);
        reading.Unmodelled("oraclePath", [], Doubt.All);
        reading.Unmodelled("readonlymode.enabled", Off, Doubt.Reads);
        reading.AssumeDefaults("the default", ZabSystem.TickTime, ZabSystem.ForceSync, ZabSystem.AutoCreate);
        reading.AssumeDefaults("clients with", ZabSystem.SyncBeforeRead);
    }

    public override Edit Spell(Reading reading, string name, string value) => name == ZabSystem.ForceSync.Name
        ? new Edit(FileWith(reading, "zoo.cfg", "dataDir", "tickTime"), "forceSync=yes")
        : new Edit(
            $"{FileWith(reading, "zoo.cfg", "dataDir", "tickTime")}; a new ensemble then starts only with an empty file 'initialize' beside each myid",
            $"{After("zookeeper.", name)}={value}");

    /// <summary>The images separate servers by spaces, commas or semicolons, and each server has its two ports.</summary>
    private static void ReadContainers(Reading reading)
    {
        Entry? list = reading.Consult(ServerList).MaxBy(static one => one.Value.Length);
        int voters = list?.Value.Split([' ', ',', ';', '\n'])
            .Count(static server => server.AsSpan().Count(':') >= 2 && !server.Contains(":observer", StringComparison.OrdinalIgnoreCase)) ?? 0;
        if (voters > 0)
        {
            reading.Servers(voters, "voters", list);
            reading.Setup.LosesWithAMachine = reading.Setup.Servers == 1;
        }
        else if (list is null && Reading.CountOf(reading.Containers) == 1)
        {
            reading.CountContainers(reading.Containers, replicate: false);
        }
        else
        {
            reading.GuessServers("how many voters there are");
        }
    }
}
