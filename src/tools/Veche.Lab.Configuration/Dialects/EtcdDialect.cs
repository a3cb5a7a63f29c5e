using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems;
using Veche.Lab.Systems.Raft;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>The YAML file, the environment and the flags of etcd and of Veche.</summary>
internal sealed class EtcdDialect : Dialect
{
    public override string[] Systems => ["raft", "veche"];

    public override string Name => "etcd";

    public override string[] FileNames => ["etcd", "veche"];

    protected override string[] Marks =>
    [
        "initial-cluster", "listen-client-urls", "listen-peer-urls", "advertise-client-urls", "election-timeout", "unsafe-no-fsync", "veche-write-concern",
        "veche-read-concern", "veche-autopilot-size",
    ];

    protected override string[] Images => ["etcd", "etcd-a*64", "veche"];

    protected override string[] Programs => ["etcd", "veche"];

    protected override string[] Tools => ["etcdctl", "etcdutl", "grpc-proxy", "gateway"];

    public override string[] DecisiveNames => ["unsafe-no-fsync", "force-new-cluster", "write-concern"];

    public override bool IsServer(Document document) =>
        document.Service is { IsJob: false } service && !Runs(service, ["grpc-proxy", "gateway"]) && (base.IsServer(document) || MarksIn(document) > 1);

    public override LabSystem SystemOf(IReadOnlyList<Document> documents, LabSystem? asked) => asked ?? Catalogue.Find(
        documents.SelectMany(
            static document => document.Entries.Select(static entry => entry.Name).Append(document.Service?.Image ?? Path.GetFileName(document.Name)))
            .Any(static name => name.Contains("veche", StringComparison.OrdinalIgnoreCase)) ? "veche" : "raft");

    /// <summary>A flag wins over the environment, and that over the file. A blank is not given.</summary>
    public override Key KeyOf(Document document, Entry entry) =>
        entry.Value.Length == 0 ? new Key(string.Empty)
        : (After("VECHE_", entry.Name) ?? After("ETCD_", entry.Name)) is { } name
            ? new Key(name.Replace('_', '-').ToLowerInvariant(), entry.Name[0] == 'V' ? 2 : 1)
        : entry.Notation == Notation.Flag ? new Key(entry.Name, 3)
        : new Key(document.NameOf(entry).ToLowerInvariant());

    public override void Read(Reading reading)
    {
        reading.Consult("name");
        reading.Peers = reading.Containers.Count > 0 ? [.. reading.WholeContainers] : reading.DocumentsWith("name");
        reading.Use(RaftSystem.HeartbeatInterval, Values.Time(1));
        reading.Use(RaftSystem.ElectionTimeout, Values.Time(1));
        ReadServers(reading);
        reading.Unmodelled("force-new-cluster", Off, Doubt.All);
        bool hasFile = reading.Documents.Any(static document => document is { IsService: false, IsOverride: false, Sections.Count: > 0 });
        if (!hasFile && reading.All("config-file").FirstOrDefault() is { } file)
        {
            reading.Gap(file, "config-file is not read; give that file");
        }

        if (reading.Setup.System is VecheSystem)
        {
            ReadVeche(reading);
            return;
        }

        reading.Assume("etcd 3.5 or later");
        reading.Use(RaftSystem.PreVote);
        reading.Use(RaftSystem.UnsafeNoFsync);
        if (!reading.IsSet(RaftSystem.Consistency))
        {
            reading.Assume("clients with linearizable reads");
        }

        if (hasFile && reading.Setup.Used.Select(used => reading.OriginOf(used.Name)).Concat(reading.All("initial-cluster"))
            .FirstOrDefault(static entry => entry is { Notation: not Notation.Yaml }) is { } ignored)
        {
            reading.Gap(ignored, "etcd ignores flags and variables when it has a configuration file; give only what it uses");
        }
    }

    public override Edit Spell(Reading reading, string name, string value) =>
        InPlace(reading, name, value) ?? new Edit("each member's flags", $"--{name}={value}");

    private static void ReadServers(Reading reading)
    {
        if (reading.GivenServers is not null)
        {
            return;
        }

        if (reading.Effective("veche-autopilot-size") is [var size, ..] && int.TryParse(size.Value, null, out int voters) && voters > 0)
        {
            reading.Servers(voters, "veche-autopilot-size", size);
        }
        else if (reading.Containers is [{ Service.IsPod: true }] && reading.All("initial-cluster").Any(static list => list.Value.StartsWith('$')))
        {
            // A script lists the pods.
            reading.CountContainers(reading.Containers, replicate: true);
        }
        else if (reading.All("initial-cluster").MaxBy(static list => list.Value.Length) is { } cluster)
        {
            // Variables in the members' addresses do not change their number.
            string[][] members = [.. Placeholders.WithDefaults(cluster.Value)
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(static member => member.Split('='))];
            reading.Servers(members.DistinctBy(static member => member[0]).Count(), "members", cluster);
            if (members.Any(static member => member.Length != 2) || cluster.Value.Contains("$(for)", StringComparison.Ordinal))
            {
                reading.Gap(cluster, "initial-cluster is not a plain list of name=URL; give --servers");
            }
        }
        else if (reading.Keys.Where(static key => After("initial-cluster[", key) is not null).SelectMany(reading.All).ToArray() is [var first, ..] listed)
        {
            reading.Servers(listed.DistinctBy(static member => member.Value.Split('=')[0]).Count(), "members", first);
        }
        else if (reading.Documents.Count == 0 || reading.Has("discovery", "discovery-srv", "discovery-token", "veche-autopilot-file")
            || (reading.Containers.Count > 0 && Reading.CountOf(reading.Containers) != 1))
        {
            reading.GuessServers("how many members there are");
        }
        else
        {
            reading.Servers(1, "there is no initial-cluster");
        }

        reading.Setup.LosesWithAMachine = reading is { Setup.Servers: 1, Containers: [{ Service: { Replicas: 1, Mounts: [] } }] }
            && reading.All("initial-cluster").All(static list => !list.Value.StartsWith('$'));
    }

    private static void ReadVeche(Reading reading)
    {
        var concern = new Values("a concern", static text => text);
        reading.Use(VecheSystem.WriteConcern, concern);
        reading.Use(VecheSystem.ReadConcern, concern, doubt: Doubt.Reads);
        reading.Use(VecheSystem.LeaderStall, Values.Time(1));
        reading.Unmodelled("memory", Off, Doubt.All);
        Array.ForEach(["veche-election-quorum", "veche-commit-quorum"], key => reading.Unmodelled(key, ["0"], Doubt.All));
        UnmodelledList("veche-initial-witnesses", Doubt.All);
        UnmodelledList("veche-prefix-profile", Doubt.All);
        UnmodelledList("veche-read-rules", Doubt.Reads);
        reading.Assume("this version of Veche; no member is replaced");
        reading.AssumeDefaults("clients with", VecheSystem.WriteConcern, VecheSystem.ReadConcern);

        void UnmodelledList(string name, Doubt doubt) => Array.ForEach([name, $"{name}[0]"], key => reading.Unmodelled(key, [], doubt, During.Always));
    }
}
