using System.Globalization;
using Veche.Server.Auth;
using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>Durations and paths as people type them work, or are refused with the cause: as flags, in the environment and in the file.</summary>
public sealed class TypedSettingsTests
{
    private static readonly string Home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    [Theory]
    [InlineData("30d", "30.00:00")]
    [InlineData("2w", "14.00:00")]
    [InlineData("1h30m", "01:30")]
    [InlineData("1h 30min", "01:30")]
    [InlineData("1.5H", "01:30")]
    [InlineData("30 days", "30.00:00")]
    [InlineData("720h0m0s", "30.00:00")]
    [InlineData("2000\u00b5s", "00:00:00.002")]
    public void A_duration_is_read(string text, string expected) => Assert.All(
        Ways("veche-archive-retention", text), parse => Assert.Equal(TimeSpan.Parse(expected, CultureInfo.InvariantCulture), parse().ArchiveRetention));

    [Theory]
    [InlineData("veche-archive-retention", "720", "unit")]
    [InlineData("veche-archive-retention", "2592000000", "unit")]
    [InlineData("veche-archive-retention", "1h30", "lacks its unit")]
    [InlineData("veche-archive-retention", "1M", "minutes or months")]
    [InlineData("veche-archive-retention", "1y", "'y' is not a unit")]
    [InlineData("veche-archive-retention", "1,5h", "with a point")]
    [InlineData("veche-archive-retention", "-5m", "negative")]
    [InlineData("veche-archive-retention", "99999999999999999999999999w", "too long")]
    [InlineData("veche-archive-retention", "\u201c30d\u201d", "typographic quote")]
    [InlineData("grpc-keepalive-timeout", "20", "unit")]
    [InlineData("auto-compaction-retention", "1mo", "'mo' is not a unit")]
    [InlineData("election-timeout", "1h", "whole milliseconds")]
    [InlineData("name", "\u2018m1\u2019", "typographic quote")]
    [InlineData("data-dir", "\u201c/my data\u201d", "typographic quote")]
    [InlineData("data-dir", "$HOME/data", "variables are not expanded")]
    [InlineData("data-dir", "/var/${NAME}/data", "variables are not expanded")]
    [InlineData("data-dir", "~ann/data", "~NAME is not expanded")]
    public void What_cannot_be_read_is_refused_with_the_cause(string name, string text, string cause) => Assert.All(
        Ways(name, text), parse => Assert.Contains(cause, Assert.Throws<OptionException>(parse).Message, StringComparison.Ordinal));

    [Fact]
    public void A_setting_that_counts_a_unit_of_time_takes_a_duration()
    {
        Assert.All(Ways("election-timeout", "2s"), static parse => Assert.Equal(2000, parse().ElectionTimeoutMs));
        Assert.All(Ways("auth-token-ttl", "1d"), static parse => Assert.Equal(TimeSpan.FromDays(1), parse().AuthTokenTtl));
        Assert.All(Ways("auto-compaction-retention", "7d"), static parse => Assert.Equal(TimeSpan.FromDays(7), parse().AutoCompaction.Period));
    }

    [Fact]
    public void A_tilde_is_the_home_directory_in_every_path()
    {
        Assert.All(Ways("veche-archive", "~/x"), static parse => Assert.Equal(Home + "/x", parse().Archive));
        string[] names = ["data-dir", "wal-dir", "veche-audit-dir", "veche-archive", "veche-archive-key-file", "log-outputs", "cert-file", "key-file"];
        ServerOptions options = ServerOptionsParser.Parse(
            [.. names.Select(static name => $"--{name}=~/{name}"), "--listen-client-urls=https://127.0.0.1:1"], static _ => null);
        Assert.Equal(
            names.Select(static name => $"{Home}/{name}"),
            [
                options.DataDirectory, options.WalDirectory!, options.AuditDirectory!, options.Archive!, options.ArchiveKeyFile!, options.LogOutputs[0],
                options.ClientTls!.CertificateFile, options.ClientTls.KeyFile,
            ]);
        Assert.Equal(Home + "/k", JwtSettings.Parse(TokenSettings.Parse("jwt,sign-method=HS256,priv-key=~/k").Settings).PrivateKeyFile);
    }

    [Fact]
    public void Data_that_an_earlier_version_put_into_a_directory_called_tilde_is_still_found()
    {
        string literal = $"~/veche-test-{Guid.NewGuid():N}";
        Directory.CreateDirectory(literal);
        try
        {
            ServerOptions options = ServerOptionsParser.Parse(["--data-dir=" + literal], static _ => null);
            Assert.Equal(literal, options.DataDirectory);
            Assert.Contains("is not in the home directory", Assert.Single(options.Warnings), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(literal);
            Directory.Delete("./~");
        }
    }

    [Theory]
    [InlineData("\u2014name=a")]
    [InlineData("--name \u2013memory")]
    public void A_pasted_dash_is_named(string words) => Assert.Contains(
        "typographic dash",
        Assert.Throws<OptionException>(() => ServerOptionsParser.Parse(words.Split(' '), static _ => null)).Message,
        StringComparison.Ordinal);

    /// <summary>The settings of an archive need one.</summary>
    private static Func<ServerOptions>[] Ways(string name, string value)
    {
        string[] others = name == "veche-archive-retention" ? ["--veche-archive=a"] : [];
        return
        [
            () => ServerOptionsParser.Parse([.. others, $"--{name}={value}"], static _ => null),
            () => ServerOptionsParser.Parse(others, variable => variable == "ETCD_" + name.Replace('-', '_').ToUpperInvariant() ? value : null),
            () => ConfigurationFile.Parse($"{name}: {value}", others),
        ];
    }
}
