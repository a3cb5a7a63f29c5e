using System.CommandLine;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Tests.Client;
using Veche.Proxy;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Input;

/// <summary>Durations, times and paths as people type them work, or are refused with the cause.</summary>
public sealed class TypedValuesTests
{
    private const long Noon = 1_777_896_000_000;

    private static readonly string Home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeMilliseconds(Noon).AddMinutes(10);

    /// <summary>Two hours ahead of UTC from the end of March to the end of October, else one.</summary>
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(1), "test", "winter", "summer",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue.Date,
            DateTime.MaxValue.Date,
            TimeSpan.FromHours(1),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 2, 0, 0), 3, 29),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 3, 0, 0), 10, 25)),
    ]);

    [Theory]
    [InlineData("2026-05-04T12:00:00Z", 0)]
    [InlineData("2026-05-04t12:00:00.123999999z", 123)]
    [InlineData("2026-05-04T15:00:00+0300", 0)]
    [InlineData("2026-05-04 15:00:00,5 +03", 500)]
    [InlineData("2026-05-04 17:30+05:30", 0)]
    [InlineData("2026-05-04T09:00:00\u221203:00", 0)]
    [InlineData("2026-05-04 15:00:00.25 +0300 MSK", 250)]
    [InlineData("2026-05-04 15:00 UTC+3", 0)]
    [InlineData("2026-05-04 12:00:00 UTC", 0)]
    [InlineData("2026-05-04 14:00", 0)]
    [InlineData("Mon May  4 12:00:00 UTC 2026", 0)]
    [InlineData("10 minutes ago", 0)]
    [InlineData("9m60s ago", 0)]
    [InlineData("14:00", 0)]
    [InlineData("today 2:00 pm", 0)]
    [InlineData("12:00Z", 0)]
    [InlineData("Mon, 04 May 2026 15:00:00 +0300", 0)]
    [InlineData("Mon 2026-05-04 14:00:00 summer", 0)]
    [InlineData("Mon May  4 12:00:00 PM UTC 2026", 0)]
    [InlineData("Mon 04 May 2026 12:00:00 AM -12", 0)]
    [InlineData("Mon  4 May 14:00:00 summer 2026", 0)]
    [InlineData("Mon May 4 15:00:00 2026 +0300", 0)]
    [InlineData("May 04 14:00:00", 0)]
    [InlineData("an hour ago", -3_000_000)]
    [InlineData("yesterday 14:00", -86_400_000)]
    [InlineData("1777896000", 0)]
    [InlineData("@1777896000.75", 750)]
    [InlineData("1777896000007", 7)]
    public void A_time_is_read(string text, int milliseconds) => Assert.Equal(Noon + milliseconds, Times.Parse(text, "--to-time", Zone, Now));

    [Theory]
    [InlineData("2026-05-04", "lacks the time of day")]
    [InlineData("2026-05-04 12:00 CST", "zone 'CST'")]
    [InlineData("2026-05-04 14:00 PM", "from 1 to 12")]
    [InlineData("Tue 14:00", "is a Monday")]
    [InlineData("04/05/2026 14:00", "no such date")]
    [InlineData("2 months ago", "none of these forms")]
    [InlineData("10:30 ago", "zone 'ago'")]
    [InlineData("2026-02-30T12:00Z", "no such date")]
    [InlineData("2026-05-04T12:00+25:00", "no such date")]
    [InlineData("2026-10-25 02:30", "twice or never")]
    [InlineData("2026-03-29 02:30", "twice or never")]
    [InlineData("20260504", "none of these forms")]
    [InlineData("\u201c2026-05-04 12:00\u201d", "typographic quote")]
    public void A_time_that_is_none_or_could_be_several_is_refused(string text, string cause) =>
        Assert.Contains(cause, Assert.Throws<OptionException>(() => Times.Parse(text, "--to-time", Zone, Now)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("UTC+3", -180.0)]
    [InlineData("<+0530>-5:30", 330.0)]
    [InlineData("CET-1CEST,M3.5.0,M10.5.0/3", null)]
    [InlineData("Europe/Nowhere", null)]
    public void The_variable_TZ_is_read_as_date_reads_it_or_not_at_all(string variable, double? minutes)
    {
        Platform.NeedsLinux("Windows has no TZ");
        Assert.Equal(minutes, LocalZone.Of(variable, TimeZoneInfo.Utc)?.BaseUtcOffset.TotalMinutes);
    }

    [Theory]
    [InlineData("del app/a --timeout 10 minutes")]
    [InlineData("del --timeout 10 s zones")]
    [InlineData("del app/a --timeout 1h 30m")]
    [InlineData("put app/a --timeout 10 minutes")]
    public async Task A_duration_that_the_shell_has_split_is_refused(string command)
    {
        Ended ended = await Run.CommandAsync([.. command.Split(' '), "--endpoints", "http://127.0.0.1:1"]);
        Assert.Equal((ExitCode.Usage, true), (ended.Code, ended.Error.Contains("looks like a part of --timeout", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_pasted_option_deletes_nothing()
    {
        await using VecheServer member = await Run.MemberAsync();
        string[] options = ["--endpoints", member.ClientAddresses[0], "--timeout", "1d"];
        await Run.CommandAsync(["put", "users/ann", "1", .. options]);
        foreach (string word in (string[])["\u2014prefix", "\u2013prefix", "\u2013-prefix", "\u2212\u2212prefix", "\u2014", "\u200b--prefix", "\u201cu\u201d"])
        {
            foreach (string[] command in (string[][])[["del", "tmp/", word], ["txn", "--then", "del tmp/ " + word]])
            {
                Ended ended = await Run.CommandAsync([.. command, .. options]);
                Assert.Equal((word, ExitCode.Usage, true), (word, ended.Code, ended.Error.Contains("looks pasted", StringComparison.Ordinal)));
            }
        }

        Assert.Equal("users/ann\n1\n", (await Run.CommandAsync(["get", "users/ann", .. options])).Output);
        await Run.CommandAsync(["put", .. options, "--", "\u2014k", "\u201cv\u201d"]);
        await Run.CommandAsync(["put", "text", "\u201cTo be\u201d \u2014 or not", .. options]);
        Assert.Equal("\u2014k\n\u201cv\u201d\n", (await Run.CommandAsync(["get", .. options, "--", "\u2014k"])).Output);
        Assert.Equal("text\n\u201cTo be\u201d \u2014 or not\n", (await Run.CommandAsync(["get", "text", .. options])).Output);
    }

    [Theory]
    [InlineData(2, "typographic dash", "get", "k", "\u2014user=root:secret")]
    [InlineData(2, "typographic quote", "get", "k", "--user", "\u201croot:secret\u201d")]
    [InlineData(2, "typographic quote", "txn", "--if", "version(\u201ck\u201d) = 0")]
    [InlineData(2, "'y' is not a unit", "get", "k", "--timeout", "1y")]
    [InlineData(2, "'y' is not a unit", "lock", "a", "--ttl", "1y")]
    [InlineData(2, "not a positive", "lease", "grant", "0s")]
    [InlineData(3, "minutes or months", "check", "h", "--model", "kv", "--time-limit", "1M")]
    [InlineData(2, "variables are not expanded", "snapshot", "save", "$HOME/a.db")]
    [InlineData(2, "variables are not expanded", "get", "k", "--cacert", "$HOME/ca.crt")]
    public async Task A_value_that_cannot_be_read_is_refused_with_the_cause(int code, string cause, params string[] words)
    {
        // The command line is refused before any endpoint is called.
        Ended ended = await Run.CommandAsync(words);
        Assert.Equal(code, ended.Code);
        Assert.Contains(cause, ended.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", ended.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_that_count_a_unit_of_time_take_a_duration()
    {
        Assert.Equal(5400, Parse("lease grant 1h30m").GetValue<long>("TTL"));
        Assert.Equal(120, Parse("elect a --ttl 2m").GetValue<long>("--ttl"));
        Assert.Equal(10, Parse("elect a").GetValue<long>("--ttl"));
        Assert.Equal(2000, Parse("put a b --write-timeout-ms 2s").GetValue<int>("--write-timeout-ms"));
        Assert.Equal(1.5, Parse("sim --minutes 90s").GetValue<double?>("--minutes"));
        Assert.Equal(TimeSpan.FromMinutes(90), Timeouts.Parse("1h30m", "--wait"));
        Assert.Equal(60, GrpcProxyOptions.Parse(["--resolver-prefix=p", "--resolver-ttl=1m"]).ResolverTtlSeconds);
    }

    [Theory]
    [InlineData("snapshot save ~/x", "file")]
    [InlineData("restore --from ~/x", "--from")]
    [InlineData("restore a --data-dir=~/x", "--data-dir")]
    [InlineData("backup verify ~/x", "archive")]
    [InlineData("audit show ~/x", "dir")]
    [InlineData("dev --data-dir=~/x", "--data-dir")]
    [InlineData("make-mirror a --dest-cacert=~/x", "--dest-cacert")]
    [InlineData("sim --report=~/x", "--report")]
    public void A_tilde_is_the_home_directory(string command, string name) => Assert.Equal(Home + "/x", Parse(command).GetValue<string>(name));

    [Fact]
    public void A_tilde_is_the_home_directory_also_in_lists_variables_and_proxies()
    {
        Assert.Equal([Home + "/x", "y"], Parse("backup verify a --key-file=~/x --key-file y").GetValue<string[]>("--key-file")!);
        ConnectionSettings settings = ConnectionOptions.Read(Parse("status"), static name => name == "ETCDCTL_CACERT" ? "~/x" : null, static _ => null);
        Assert.Equal(Home + "/x", settings.AuthorityFile);
        Assert.Equal(Home + "/x", GrpcProxyOptions.Parse(["--data-dir=~/x"]).DataDirectory);
    }

    private static ParseResult Parse(string command) => CommandLine.Create().Parse(command.Split(' '), CommandLine.Parsing);
}
