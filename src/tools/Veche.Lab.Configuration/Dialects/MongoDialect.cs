using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Settings;
using Veche.Lab.Systems.Mongo;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>mongod.conf</c>, a connection string, and the output of <c>rs.conf()</c> and of <c>getDefaultRWConcern</c>.</summary>
internal sealed class MongoDialect : Dialect
{
    private const string NotInUri = "no option of a URI";

    /// <summary>The model's names that a connection string has, with two that older drivers take.</summary>
    private static readonly string[] UriOptions = ["w", "journal", "wtimeoutMS", "readConcernLevel", "readPreference", "j", "wtimeout"];

    private static readonly SettingValues Model = new MongoSystem().With([]);

    private static readonly string[] ServerKeys = ["storage.dbPath", "systemLog.destination", "net.bindIp", "net.port", "dbpath"];

    public override string[] Systems => ["mongodb"];

    public override string[] OtherNames => ["readConcernLevel", "journal", "wtimeoutMS", "replSetName"];

    public override string[] FileNames => ["mongo"];

    protected override string[] Marks => [.. ServerKeys, "replSetName", "members[0].host", "w", ConnectionString.MongoHosts];

    protected override string[] Images => ["mongo", "mongodb", "mongodb-*-server", "percona-server-mongodb"];

    protected override string[] Programs => ["mongod"];

    protected override string[] Tools => ["mongo", "mongosh", "mongos", "mongodump", "mongorestore", "mongoimport"];

    public override string[] DecisiveNames => ["writeConcern", "setDefaultRWConcern", "nojournal", "addArb", "arbiterOnly"];

    /// <summary>The command that initiates the set stays a script after its members were read.</summary>
    public override bool IsSettled(Reading reading, string name) => name == "arbiterOnly" && reading.Has("members[0].host");

    public override Key KeyOf(Document document, Entry entry) => PathOf(document.NameOf(entry)) switch
    {
        _ when entry.Notation == Notation.Uri && Model.Matching(entry.Name) is [not InertSetting]
            && !UriOptions.Contains(entry.Name, StringComparer.OrdinalIgnoreCase) => new Key(NotInUri),
        "replication.replSetName" or "replication.replSet" or "replSet" or "MONGODB_REPLICA_SET_NAME" => new Key("replSetName"),
        "defaultWriteConcern.w" or "defaultWriteConcern.j" or "defaultWriteConcern.wtimeout" => new Key(entry.Name, -1),
        "defaultReadConcern.level" => new Key("readConcern", -1),

        // JSON.stringify writes a Long as its two halves.
        _ when entry.Name == "low" => KeyOf(document, entry with { Section = string.Empty, Name = entry.Section }),
        "journal" when entry.Notation == Notation.Property => new Key("storage.journal.enabled"),
        _ when entry.Name is "__exec" or "__rest" => new Key(entry.Section.Split('.')[0] is "net" or "security" ? entry.Path : "an expansion directive"),
        var path => new Key(
            Model.Matching(path) is [not InertSetting and var setting] ? setting.Name : entry.Notation == Notation.Uri ? path.ToLowerInvariant() : path),
    };

    public override void Read(Reading reading)
    {
        bool isOld = reading.Containers.Any(static container => container.Service!.Version?.Major < 5);
        reading.Assume(isOld ? "MongoDB 5.0, with the default w=1 of earlier versions" : "MongoDB 5.0 or later");
        reading.Consult("defaultWriteConcernSource");
        bool isStandalone = MongoMembers.Read(reading, hasServerFile: reading.Has(ServerKeys));
        reading.Peers = [.. reading.DocumentsWith(ConnectionString.MongoHosts).Where(static client => !client.IsOverride)];
        reading.Default(MongoSystem.WriteConcern, isStandalone || isOld ? "1" : reading.Setup.Settings[MongoSystem.Arbiters] > 0 ? "implicit" : "majority");

        // Any other word names a tag set.
        reading.Use(MongoSystem.WriteConcern,
            new Values("a number, majority or a tag set", static text => text == "majority" ? text : Values.Integer.Parse(text) ?? "a tag set"));
        Array.ForEach<Setting>(
            [
                MongoSystem.Journal, MongoSystem.WriteTimeout, MongoSystem.Journaled, MongoSystem.CommitInterval, MongoSystem.ElectionTimeout,
                MongoSystem.HeartbeatInterval, MongoSystem.HeartbeatTimeout, MongoSystem.Chaining, MongoSystem.NetworkTimeoutBuffer,
            ],
            setting => reading.Use(setting));
        reading.Use(MongoSystem.ReadConcern, doubt: Doubt.Reads);
        reading.Use(MongoSystem.ReadPreference, doubt: Doubt.Reads);
        reading.AssumeDefaults("clients with", MongoSystem.WriteConcern, MongoSystem.ReadConcern, MongoSystem.ReadPreference);
        MongoMembers.GuessArbiters(reading);
        FindGaps(reading);
    }

    public override Edit Spell(Reading reading, string name, string value) => name switch
    {
        "w" => new Edit(reading.OriginOf(name) is { Notation: Notation.Uri } uri ? uri.File : "connection string", $"w={value}"),
        "arbiters" => new Edit(
            "the shell, and only then replace each arbiter by a member with data",
            "db.adminCommand({setDefaultRWConcern: 1, defaultWriteConcern: {w: 'majority'}})"),
        _ => new Edit("rs.reconfig()", $"{name}: {value}"),
    };

    private static string PathOf(string name) => After("config.", name) ?? After("setParameter.", name) ?? name;

    private static void FindGaps(Reading reading)
    {
        foreach (Entry option in reading.Consult(NotInUri))
        {
            reading.Gap(option, $"{option.Name} is no standard option of a connection string, which has w, journal, readConcernLevel and readPreference",
                option.Name.StartsWith("read", StringComparison.OrdinalIgnoreCase) ? Doubt.Reads : Doubt.All);
        }

        reading.Unmodelled("safe", On, Doubt.All, During.Always);
        reading.Unmodelled("slaveok", Off, Doubt.Reads, During.Always);
        reading.Unmodelled("storage.journal.enabled", On, Doubt.Kept | Doubt.Recovery);
        reading.Unmodelled("nojournal", Off, Doubt.Kept | Doubt.Recovery);
        reading.Unmodelled("storage.engine", ["wiredTiger"], Doubt.Kept | Doubt.Recovery);
        reading.Unmodelled("protocolVersion", ["1"], Doubt.All);
        reading.Unmodelled("settings.getLastErrorDefaults.w", ["1"], Doubt.All);
        reading.Unmodelled("settings.getLastErrorDefaults.wtimeout", ["0"], Doubt.Duration);
        reading.Unmodelled("settings.catchUpTimeoutMillis", ["-1"], Doubt.Duration);
        reading.Unmodelled("settings.catchUpTakeoverDelayMillis", ["30000"], Doubt.Duration);
        reading.Unmodelled("replication.enableMajorityReadConcern", On, Doubt.Reads, During.Always);
        reading.Unmodelled("readpreferencetags", [string.Empty], Doubt.Reads, During.Always);
        reading.Unmodelled("sharding.configDB", [], Doubt.All, During.Always);
        reading.Unmodelled("an expansion directive", [], Doubt.All, During.Always);
        if (reading.Setup.Servers > 1)
        {
            reading.Unmodelled("directconnection", Off, Doubt.Recovery | Doubt.Reads);
        }

        if (reading.OriginOf("j") is { } journal
            && !reading.Setup.Settings[MongoSystem.Journal] && reading.Setup.Settings[MongoSystem.WriteConcern] == "majority")
        {
            reading.Gap(journal, "an explicit journal=false with w=majority is not modelled", Doubt.Kept, During.PowerLoss);
        }
    }
}
