using System.Text.RegularExpressions;
using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems.ClickHouse;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>The server's and the users' files of ClickHouse, and the <c>SETTINGS</c> of statements.</summary>
internal sealed partial class ClickHouseDialect : Dialect
{
    private const string Replica = "a replica of a shard";

    private static readonly string[] Names =
        ["insert_quorum", "insert_quorum_timeout", "insert_quorum_parallel", "select_sequential_consistency", "fsync_after_insert"];

    public override string[] Systems => ["clickhouse"];

    public override string[] FileNames => ["clickhouse"];

    protected override string[] Marks =>
        [.. Names, Replica, "tcp_port", "interserver_http_port", "macros.replica", "mark_cache_size", "profiles.default.max_memory_usage"];

    protected override string[] Images => ["clickhouse", "clickhouse-server"];

    protected override string[] Programs => ["clickhouse-server"];

    protected override string[] Tools => ["clickhouse-client", "client", "clickhouse-keeper"];

    public override string[] DecisiveNames => ["insert_quorum", "fsync_after_insert", "async_insert"];

    public override bool IsClient(Document document) => document.Entries.All(static entry => entry.Notation is Notation.Property or Notation.Script);

    /// <summary>Each profile and each statement has its own settings.</summary>
    public override Key KeyOf(Document document, Entry entry) =>
        Names.Contains(entry.Name) ? new Key(entry.Name, entry.Notation == Notation.Property ? 1 : 0, entry.Place)
        : entry.Name == "host" && Shard().IsMatch(entry.Section) ? new Key(Replica)
        : new Key(document.NameOf(entry));

    public override void Read(Reading reading)
    {
        reading.Assume("a table with a Replicated engine, and a Keeper that is never lost");
        reading.Use(ClickHouseSystem.InsertQuorum, new Values("a number or auto", static text => text == "auto" ? text : Values.Integer.Parse(text)));
        reading.Use(ClickHouseSystem.InsertQuorumTimeout);
        reading.Use(ClickHouseSystem.InsertQuorumParallel);
        reading.Use(ClickHouseSystem.Sequential, doubt: Doubt.Reads);
        reading.Use(ClickHouseSystem.FsyncAfterInsert);
        if (reading.OriginOf("insert_quorum") is { Section: not ("" or "profiles.default") } profile)
        {
            reading.Gap(profile, "insert_quorum holds only for this profile; if all writers have it, give it with --set", Doubt.Kept);
        }

        if (reading.Consult(Replica).GroupBy(static host => Shard().Match(host.Section).Value).MaxBy(static shard => shard.Count()) is { } largest
            && reading.Containers.Count != 1)
        {
            int fewest = reading.All(Replica).CountBy(static host => Shard().Match(host.Section).Value).Min(static shard => shard.Value);
            reading.GuessServers("how many replicas the table's shard has", fewest, largest.Count());
        }
        else if (reading.Containers.Count > 0 && Reading.CountOf(reading.Containers) == 1)
        {
            reading.CountContainers(reading.Containers, replicate: false);
        }
        else
        {
            reading.GuessServers("how many replicas the table has", (int)Math.Max(1, reading.Setup.Settings[ClickHouseSystem.InsertQuorum]));
        }

        reading.AssumeDefaults("the default", ClickHouseSystem.InsertQuorum, ClickHouseSystem.FsyncAfterInsert);
    }

    public override Edit Spell(Reading reading, string name, string value) => InPlace(reading, name, value == "true" ? "1" : value)
        ?? (name == "insert_quorum"
            ? new Edit("each INSERT", $"SETTINGS insert_quorum='{value}'")
            : new Edit("each table", $"ALTER TABLE ... MODIFY SETTING {name}=1"));

    [GeneratedRegex(@"^remote_servers\.[^.]+\.shard(\[[0-9]+\])?")]
    private static partial Regex Shard();
}
