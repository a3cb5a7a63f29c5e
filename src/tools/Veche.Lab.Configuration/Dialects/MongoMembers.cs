using System.Globalization;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Mongo;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>
/// The members of <c>rs.conf()</c>, of containers or of a connection string. The model has its arbiters last, and whole numbers for priorities.
/// </summary>
internal static class MongoMembers
{
    private const int MaxMembers = 50;
    private const string Mode = "MONGODB_REPLICA_SET_MODE";

    private static readonly Values Priority = new("a number from 0 to 1000", static text =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && number is >= 0 and <= 1000 ? text : null);

    /// <summary>True for a server that is in no replica set.</summary>
    public static bool Read(Reading reading, bool hasServerFile)
    {
        int hosts = reading.Consult(ConnectionString.MongoHosts).Select(static entry => int.Parse(entry.Value, null)).Append(1).Max();
        bool isSet = reading.Has("replSetName", "replicaset", Mode) || reading.GivenServers > 1;
        if (reading.Has("members[0].host"))
        {
            ReadConfiguration(reading);
            reading.Setup.LosesWithAMachine = reading.Setup.Servers == 1;
            return false;
        }

        if (reading.Containers.Count > 0)
        {
            // A start script may name the set.
            isSet |= reading.Documents.SelectMany(static document => document.Entries)
                .Any(static entry => Leftovers.NameIn(PropertiesSyntax.RestOf(entry), ["replSet"]) is not null);
            ReadContainers(reading, isSet);
            return !isSet;
        }

        if (hasServerFile && !isSet)
        {
            reading.Servers(1, "no replica set is named");
            return true;
        }

        reading.GuessServers("how many members the replica set has", atLeast: hosts);
        reading.Assume("members are alike, since rs.conf() is not given");
        return reading.GivenServers == 1 && !isSet;
    }

    /// <summary>A service of Compose looks the same as a member and as an arbiter.</summary>
    public static void GuessArbiters(Reading reading)
    {
        if (reading is { Containers: [{ Service.IsPod: false }, _, ..], Setup.Servers: > 2 } && !reading.Has("members[0].host", Mode))
        {
            reading.Guess(
                "whether a member is an arbiter; give the output of rs.conf()",
                reading.IsSet(MongoSystem.WriteConcern) ? Guess.Settings(("arbiters", "1")) : Guess.Settings(("arbiters", "1"), ("w", "implicit")));
        }
    }

    /// <summary>Of several replica sets, such as shards, the smallest is judged.</summary>
    private static void ReadContainers(Reading reading, bool isSet)
    {
        Entry[] names = [.. reading.Consult("replSetName")];
        Document[] members = [.. reading.Containers.GroupBy(container => container.Entries.Intersect(names).LastOrDefault()?.Value).MinBy(Reading.CountOf)!];
        bool areApart = members.All(member => member.Service!.Mounts.Length == 0 && !member.Entries.Intersect(names).Any() && !member.Names.Contains(Mode));
        reading.CountContainers(members, replicate: isSet && !(areApart && names.Length > 0));
        Entry[] modes = [.. reading.Consult(Mode).Where(static mode => mode.Value == "arbiter")];
        if (Reading.CountOf(members.Where(member => member.Entries.Intersect(modes).Any())) is > 0 and int arbiters)
        {
            reading.Set(MongoSystem.Arbiters, Values.Text(arbiters), modes[0]);
        }
    }

    private static void ReadConfiguration(Reading reading)
    {
        Member[] members =
        [
            .. Enumerable.Range(0, MaxMembers).Select(static index => $"members[{index}]").TakeWhile(name => reading.Has($"{name}.host"))
                .Select(name => ReadMember(reading, name)).OrderBy(static member => member.IsArbiter),
        ];
        if (reading.DocumentsWith("members[0].host").Length > 1 || (reading.GivenServers ?? members.Length) != members.Length)
        {
            throw new LabException($"{members[0].Host.File} lists {members.Length} members; give one rs.conf(), and leave out --servers");
        }

        reading.Servers(members.Length, "members", members[0].Host);
        if (members.Where(static member => member.IsArbiter).ToArray() is [var arbiter, ..] arbiters)
        {
            reading.Set(MongoSystem.Arbiters, Values.Text(arbiters.Length), arbiter.Host);
        }

        // Only the order of priorities matters.
        List<double> ranks = [.. members.Select(static member => member.Priority).Append(0).Distinct().Order()];
        foreach ((int index, Member member) in members.Where(static member => !member.IsArbiter).Take(MongoSystem.MaxVoters).Index())
        {
            if ((ranks.All(double.IsInteger) ? (int)member.Priority : ranks.IndexOf(member.Priority)) is not 1 and int priority)
            {
                reading.Set(MongoSystem.Priorities[index], Values.Text(priority), member.Host);
            }

            if (!member.Votes)
            {
                reading.Set(MongoSystem.Votes[index], "0", member.Host);
            }
        }
    }

    private static Member ReadMember(Reading reading, string name)
    {
        bool votes = Field("votes", Values.OneOf("0", "1")) != "0";
        Array.ForEach(["secondaryDelaySecs", "slaveDelay"], delay => reading.Unmodelled($"{name}.{delay}", ["0"], votes ? Doubt.All : Doubt.Reads));
        return new Member(
            reading.All($"{name}.host").First(),
            Field("arbiterOnly", Values.OneOf("true", "false", "1", "0")) is "true" or "1",
            double.Parse(Field("priority", Priority) ?? "1", CultureInfo.InvariantCulture),
            votes);

        string? Field(string field, Values values) => reading.Effective($"{name}.{field}") is [var entry, ..] ? Reading.Parse(field, entry, values) : null;
    }

    private sealed record Member(Entry Host, bool IsArbiter, double Priority, bool Votes);
}
