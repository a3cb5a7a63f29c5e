using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Mongo;

/// <summary>A MongoDB replica set, protocol version 1.</summary>
internal sealed class MongoSystem : LabSystem
{
    internal const int MaxVoters = 7;

    internal static readonly NumberSetting ElectionTimeout = new(
        "settings.electionTimeoutMillis",
        10_000,
        100,
        3_600_000,
        "ms",
        "Without a primary for so long a secondary calls an election; a primary that does not reach a majority for so long steps down.")
    {
        Aliases = ["electionTimeoutMillis"],
    };

    internal static readonly NumberSetting HeartbeatInterval = new(
        "settings.heartbeatIntervalMillis", 2_000, 10, 600_000, "ms", "How often members ask each other how they are.")
    {
        Aliases = ["heartbeatIntervalMillis"],
    };

    internal static readonly NumberSetting HeartbeatTimeout = new(
        "settings.heartbeatTimeoutSecs", 10, 1, 3600, "s", "A heartbeat without an answer fails after so long. A new primary waits for that.")
    {
        Aliases = ["heartbeatTimeoutSecs"],
    };

    internal static readonly SwitchSetting Chaining = new(
        "settings.chainingAllowed", true, "A secondary may follow another secondary when it does not reach the primary.")
    {
        Aliases = ["chainingAllowed"],
    };

    internal static readonly ChoiceSetting WriteConcern = new(
        "w",
        "majority",
        ["0", "1", "2", "3", "4", "5", "6", "7", "majority", "implicit"],
        "How many members must have a write before it is answered. implicit is what a client gets that sets none: majority, but 1 in some sets with arbiters.")
    {
        IsPerRequest = true,
        Aliases = ["writeConcern", "writeConcern.w", "write_concern"],
    };

    internal static readonly SwitchSetting Journal = new("j", false, "The members that w counts must have the write in their journals on disk.")
    {
        IsPerRequest = true,
        Aliases = ["journal", "writeConcern.j"],
    };

    internal static readonly NumberSetting WriteTimeout = new(
        "wtimeout", 0, 0, 3_600_000, "ms", "A write that has waited so long for w ends as unknown, and is not undone; 0 for never. Clients give up after 5 s.")
    {
        IsPerRequest = true,
        Aliases = ["writeConcern.wtimeout", "wtimeoutMS"],
    };

    internal static readonly NumberSetting[] Votes =
    [
        .. Enumerable.Range(0, MaxVoters).Select(static member => new NumberSetting(
            $"members[{member}].votes", 1, 0, 1, string.Empty, $"Of member {member + 1}: with 0 it counts for no majority, and its priority is 0.")),
    ];

    internal static readonly NumberSetting Arbiters = new(
        "arbiters", 0, 0, 3, "members", "So many of the last members have arbiterOnly: they vote, and hold no data.");

    internal static readonly NumberSetting[] Priorities =
    [
        .. Enumerable.Range(0, MaxVoters).Select(static member => new NumberSetting(
            $"members[{member}].priority", 1, 0, 1000, string.Empty, $"Of member {member + 1}: the highest takes over as primary, and 0 never is.")),
    ];

    internal static readonly NumberSetting NetworkTimeoutBuffer = new(
        "oplogNetworkTimeoutBufferSeconds", 5, 0, 3600, "s", "Added to the timeout of an oplog fetch and of its retry, before a silent sync source is given up.");

    internal static readonly SwitchSetting Journaled = new(
        "writeConcernMajorityJournalDefault", true, "With w: majority, having it means in the journal on disk.");

    internal static readonly NumberSetting CommitInterval = new(
        "storage.journal.commitIntervalMs", 100, 1, 500, "ms", "How often the journal is synced when no write waits for it.")
    {
        Aliases = ["journalCommitInterval"],
    };

    internal static readonly ChoiceSetting ReadConcern = new(
        "readConcern",
        "local",
        ["local", "majority", "linearizable"],
        "What a read may show: what the primary has, what cannot be rolled back, or also nothing that is old.")
    {
        IsPerRequest = true,
        Aliases = ["readConcernLevel", "readConcern.level"],
        Synonyms = [("available", "local"), ("snapshot", "majority")],
    };

    internal static readonly ChoiceSetting ReadPreference = new(
        "readPreference",
        "primary",
        ["primary", "primaryPreferred", "secondary", "secondaryPreferred", "nearest"],
        "Where clients read; nearest is the member beside them.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting CausalConsistency = new(
        "causalConsistency",
        false,
        "Clients use causally consistent sessions: a member answers a read once it has what the session knows of (afterClusterTime).")
    {
        IsPerRequest = true,
    };

    /// <inheritdoc/>
    public override string Name => "mongodb";

    /// <inheritdoc/>
    public override string Title => "MongoDB replica set";

    /// <inheritdoc/>
    public override string Scope =>
        "Members that pull the oplog, elections with a dry run, catching up, rollback, write and read concerns, causal sessions, arbiters, "
        + "votes and priorities. Left out: the time that an initial sync takes, transactions, reconfiguration.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
    [
        ElectionTimeout, HeartbeatInterval, Chaining, WriteConcern, Journal, Journaled, CommitInterval, ReadConcern, ReadPreference, CausalConsistency,
        HeartbeatTimeout, NetworkTimeoutBuffer, Arbiters, .. Priorities, .. Votes, WriteTimeout,
        new InertSetting("votes", "name the member, as in members[2].votes=0"),
        new InertSetting("priority", "name the member, as in members[0].priority=2"),
        new InertSetting("oplogSizeMB", InertSetting.NoLoad) { Aliases = ["replication.oplogSizeMB"] },
        new InertSetting("retryWrites", InertSetting.NoRetries) { Like = InertSetting.Switch },
        new InertSetting("retryReads", "background clients always retry a read, and a script never does") { Like = InertSetting.Switch },
        new InertSetting("replicaSet", "there is one replica set, and --servers says how many members it has") { IsName = true },
        .. InertSetting.Amounts(InertSetting.FixedPatience, "connectTimeoutMS", "socketTimeoutMS", "serverSelectionTimeoutMS"),
        new InertSetting("journaling", "there is always a journal; j and writeConcernMajorityJournalDefault say who waits for it")
        {
            Like = InertSetting.Switch,
            Aliases = ["storage.journal.enabled"],
        },
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("w: 1", ("w", "1")),
        Variation.Of("w: 1, j: true", ("w", "1"), ("j", "true")),
        Variation.Of("w: majority, by default"),
        Variation.Of("with an arbiter, implicit w", ("arbiters", "1"), ("w", "implicit")),
        Variation.Of("majority writes and reads", ("readConcern", "majority")),
        Variation.Of("the same in causal sessions, at any member", ("readConcern", "majority"), ("readPreference", "nearest"), ("causalConsistency", "true")),
        Variation.Of("linearizable reads", ("readConcern", "linearizable")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string>
    {
        ["readConcern"] = "linearizable",
        ["readPreference"] = "primary",
        ["causalConsistency"] = "false"
    };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["settings.electionTimeoutMillis"] = milliseconds.ToString(CultureInfo.InvariantCulture),
        ["settings.heartbeatIntervalMillis"] = Math.Max(10, milliseconds / 5).ToString(CultureInfo.InvariantCulture),
        ["settings.heartbeatTimeoutSecs"] = Math.Max(1, milliseconds / 1000).ToString(CultureInfo.InvariantCulture),
        ["oplogNetworkTimeoutBufferSeconds"] = "0",
    };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        long dataBearing = servers - settings[Arbiters];
        if (!Priorities.Zip(Votes).Take((int)dataBearing).Any(member => settings[member.First] > 0 && settings[member.Second] > 0))
        {
            throw new LabException("a replica set needs a member that is no arbiter and has a vote and a priority above 0");
        }

        if (int.TryParse(settings[WriteConcern], CultureInfo.InvariantCulture, out int members) && members > dataBearing)
        {
            yield return new Interaction($"w is above the {dataBearing} members that hold data, so every write ends with UnsatisfiableWriteConcern");
        }

        if (settings[Arbiters] > 0 && dataBearing <= (servers / 2) + 1 && settings[WriteConcern] == "majority")
        {
            yield return new Interaction("with this many arbiters w: majority blocks while any data-bearing member is down; MongoDB's own default here is w: 1 (w=implicit)");
        }

        if (settings[WriteConcern] == "0" && settings[Journal])
        {
            yield return new Interaction("j: true prevails over w: 0, so writes are acknowledged");
        }

        if (!settings[Journaled] && settings[Journal])
        {
            yield return new Interaction("j: true waits for the journal in spite of writeConcernMajorityJournalDefault: false");
        }

        if (settings[ReadConcern] == "linearizable" && (settings[ReadPreference] != "primary" || settings[CausalConsistency]))
        {
            yield return new Interaction("linearizable reads go to the primary and use no causal session, whatever readPreference and causalConsistency say");
        }

        if (settings[CausalConsistency] && (settings[ReadConcern] == "local" || settings[WriteConcern] is not ("majority" or "implicit")))
        {
            yield return new Interaction("a causal session keeps its guarantees only with majority reads and majority writes");
        }
    }

    /// <inheritdoc/>
    public override bool AcknowledgesWrites(SettingValues settings) => settings[WriteConcern] != "0" || settings[Journal];

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("member", (members, _) => new MongoMember(new ReplicaSet(members, deployment.Settings), deployment.Settings)));
}
