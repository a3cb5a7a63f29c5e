using System.Globalization;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Mongo;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>The members of <c>rs.conf()</c>. The model has its arbiters last, and whole numbers for priorities.</summary>
internal static class MongoMembers
{
    private const int MaxMembers = 50;

    private static readonly Values Priority = new("a number from 0 to 1000", static text =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && number is >= 0 and <= 1000 ? text : null);

    public static void Read(Reading reading)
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
