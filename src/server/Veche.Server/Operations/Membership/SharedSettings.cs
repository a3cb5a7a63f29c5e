using System.Globalization;
using Veche.Server.Options;
using Veche.Store.Writing;

namespace Veche.Server.Membership;

/// <summary>The settings that should be equal on all members, as one word: <c>flag=value&amp;flag=value</c>, with escaped values.</summary>
internal static class SharedSettings
{
    public const string ReadConcern = "veche-read-concern";
    public const string ReadRules = "veche-read-rules";

    public static string Of(ServerOptions options)
    {
        var writes = new WriteSettings(options.Profiles, options.PrefixProfiles, options.WriteConcern);
        List<(string Flag, object? Value)> settings =
        [
            ("election-timeout", options.ElectionTimeoutMs), ("heartbeat-interval", options.HeartbeatIntervalMs),
            ("veche-lease-clock-drift-ms", options.LeaseClockDriftMs),
        ];

        // A witness never leads, and serves no keys.
        if (!options.Witness)
        {
            settings.AddRange(
                ("veche-leader-stall-ms", options.LeaderStallMs), ("veche-write-concern", writes.DefaultText), ("veche-prefix-profile", writes.PrefixText),
                (ReadConcern, options.ReadRules.Otherwise), (ReadRules, options.ReadRules.PrefixText));
        }

        return string.Join('&', settings.Select(static one => $"{one.Flag}={Uri.EscapeDataString(Convert.ToString(one.Value, CultureInfo.InvariantCulture)!)}"));
    }

    public static IEnumerable<(string Flag, string Value)> Parse(string settings) => settings.Split('&')
        .Select(static setting => setting.Split('=')).Where(static pair => pair.Length == 2).Select(static pair => (pair[0], Uri.UnescapeDataString(pair[1])));

    /// <summary>Names each setting that has several values, and who has which. Empty when the members agree on all that they report.</summary>
    public static string Differences(IEnumerable<(string Member, string Settings)> members) => string.Join("; ",
        from member in members
        from setting in Parse(member.Settings)
        group (member.Member, setting.Value) by setting.Flag into flag
        let values = flag.GroupBy(static one => one.Value, static one => one.Member)
            .Select(static same => $"{(same.Key.Length > 0 ? same.Key : "not set")} at {string.Join(" and ", same)}").ToList()
        where values.Count > 1
        select $"--{flag.Key} is {string.Join(", ", values)}");
}
