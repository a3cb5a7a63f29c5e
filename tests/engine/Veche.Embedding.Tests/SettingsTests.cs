using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Veche.Hosting;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Embedding.Tests;

/// <summary>Settings as configuration gives them: pairs of name and value, on top of a valid member's. No member is started.</summary>
public sealed class SettingsTests
{
    private const string Pilot = "Autopilot:Size=3 Autopilot:Seeds:0=seed:1 Autopilot:AllowsUnauthenticatedPeers=true";

    [Theory]
    [InlineData("Id", "1", "3")]
    [InlineData("ClusterId", "1", "0")]
    [InlineData("InMemory", "false", "true")]
    [InlineData("DataDirectory", "d", "")]
    [InlineData("RequestTimeout", "0:0:0.001", "0:0:0")]
    [InlineData("RequestTimeout", "1:0:0", "1:0:0.001")]
    [InlineData("ElectionTimeout", "0:0:0.010", "0:0:0.009")]
    [InlineData("ElectionTimeout", "0:10:0", "0:10:0.001")]
    [InlineData("StateCheckInterval", "0:0:0", "-0:0:0.001")]
    [InlineData("StateCheckInterval", "365.0:0:0", "365.0:0:1")]
    [InlineData("StateComparison", "ResultsOnly", "9")]
    [InlineData("Listen", "a:1", "a:0")]
    [InlineData("Listen", "a:65535", "a:65536")]
    [InlineData("Members:1", "a:1", ":1")]
    [InlineData("Members:2", "[::1]:1", "tcp://a:1")]
    [InlineData("Members:2", "a:1", "/a:1")]
    [InlineData("Members:3", "a:1", "1")]
    [InlineData("Autopilot:Size", "1", "0")]
    [InlineData("Autopilot:Size", "9", "10")]
    [InlineData("Autopilot:ReplaceAfter", "0:0:3", "0:0:2.999")]
    [InlineData("Autopilot:ReplaceAfter", "365.0:0:0", "365.0:0:1")]
    [InlineData("Autopilot:Address", "a:1", "a")]
    [InlineData("Autopilot:AllowsUnauthenticatedPeers", "true", "false")]
    public void A_setting_is_accepted_up_to_its_limit_and_refused_by_name_beyond(string name, string accepted, string refused)
    {
        string others = name.StartsWith("Autopilot", StringComparison.Ordinal) ? Pilot : string.Empty;
        Assert.Null(RefusalOf(Bind($"{others} {name}={accepted}")));
        Assert.Contains(name, RefusalOf(Bind($"{others} {name}={refused}")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Members:0=a:1", "numbered from 1")]
    [InlineData("Members:x=a:1", "numbered from 1")]
    [InlineData("Autopilot:Size=3", "Seeds has 0 entries")]
    [InlineData($"{Pilot} Id=0", "Address is not set")]
    [InlineData($"{Pilot} Autopilot:Zone=01234567890123456789012345678901234567890123456789012345678901234", "Zone has more")]
    [InlineData("ArchiveRetention=1.0:0:0", "need Archive")]
    [InlineData("ArchiveKeyFile=k", "need Archive")]
    [InlineData("Tls:CaFile=c", "Tls needs all")]
    [InlineData("Tls:KeyFile=k", "Tls needs all")]
    [InlineData("Tls:CertificateFile=c", "Tls needs all")]
    [InlineData("Tls:CaFile=c Tls:KeyFile=k", "Tls needs all")]
    [InlineData("Tls:CaFile=c Tls:CertificateFile=c", "Tls needs all")]
    [InlineData("Tls:KeyFile=k Tls:CertificateFile=c", "Tls needs all")]
    public void Settings_that_are_incomplete_say_what_is_missing(string settings, string expected) =>
        Assert.Contains(expected, RefusalOf(Bind(settings)), StringComparison.Ordinal);

    [Theory]
    [InlineData("Id=1", true)]
    [InlineData("Listen=0.0.0.0:2", true)]
    [InlineData("Members:2=10.0.0.2:2", true)]
    [InlineData("Members:2=localhost:2", false)]
    [InlineData("Id=1 Listen=[::1]:2", false)]
    [InlineData($"{Pilot} Listen=0.0.0.0:2", false)]
    public void Listening_beyond_loopback_without_TLS_takes_a_setting(string settings, bool isRefused)
    {
        Assert.Null(RefusalOf(Bind(settings)));
        Assert.Equal(isRefused, RefusalOf(Bind($"{settings} AllowsUnauthenticatedPeers=false"))?.Contains("without TLS", StringComparison.Ordinal) ?? false);
    }

    [Fact]
    public void Each_setting_reaches_its_own_option()
    {
        var random = new Random(1);
        for (int run = 0; run < 20; run++)
        {
            ReplicaSettings set = Bind("ElectionTimeout=0:0:2 RequestTimeout=0:0:3 StateCheckInterval=0:0:4 StateComparison=ResultsOnly");
            bool[] flags = random.GetItems([false, true], 5);
            (set.Join, set.HoldsActivation, set.VerifiesReplay, set.IsolatesFailures, set.InMemory) = (flags[0], flags[1], flags[2], flags[3], flags[4]);
            (set.DataDirectory, set.Listen) = (set.InMemory ? null : "data", run % 2 == 0 ? null : "[::1]:9");
            ReplicaHostOptions got = set
                .Change(static options => options with { SnapshotEntries = 5 })
                .Change(static options => options with { SnapshotEntries = 2 * options.SnapshotEntries })
                .ToOptions();
            Assert.Equal(flags.ToList(), [got.Join, got.HoldsActivation, got.VerifiesReplay, got.IsolatesFailures, got.DataDirectory is null]);
            Assert.Equal((2000, 200, 3000, 4), (got.ElectionTimeoutMs, got.HeartbeatIntervalMs, got.RequestTimeoutMs, got.StateCheckInterval.Seconds));
            Assert.Equal((2ul, 42ul, 10, StateComparison.ResultsOnly), (got.Id.Value, got.ClusterId, got.SnapshotEntries, got.StateComparison));
            Assert.Equal((set.Listen ?? "127.0.0.2:2", set.DataDirectory), ($"{got.Listen.Single()}", got.DataDirectory));
            Assert.Equal(["1 one 1", "2 127.0.0.2 2"], got.InitialMembers.Select(static pair => $"{pair.Key} {pair.Value.Host} {pair.Value.Port}"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Autopilot_needs_no_members_and_compares_addresses_without_case(bool joins)
    {
        ReplicaSettings settings = Bind($"{Pilot} Autopilot:Seeds:1=SEED:1 Autopilot:Seeds:2=b:2 Autopilot:Address=Here:7 Autopilot:Zone=east Join={joins}");
        settings.Members.Clear();
        AutopilotOptions options = settings.Autopilot.ToOptions(settings);
        Assert.Equal(("here:7", "42", 3, "east", !joins), (options.Address, options.Token, options.Size, options.Zone, options.MayFound));
        Assert.Equal(("seed:1 b:2", TimeSpan.FromMinutes(10)), (string.Join(' ', options.Seeds), options.ReplaceAfter));
        Assert.Equal(new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, 7), settings.ToOptions().Listen.Single());
        settings.Autopilot = new();
        Assert.Contains("Members is empty", RefusalOf(settings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Autopilot_accepts_TLS_only_if_members_need_certificates(bool areOptional)
    {
        var tls = new PeerTls(static () => new(), static _ => new()) { AllowsMembersWithoutCertificate = areOptional };
        ReplicaSettings settings = Bind($"{Pilot} Autopilot:AllowsUnauthenticatedPeers=false AllowsUnauthenticatedPeers=false Listen=0.0.0.0:2")
            .Change(options => options with { Tls = tls });
        Assert.Equal(areOptional, RefusalOf(settings) is not null);
    }

    private static string? RefusalOf(ReplicaSettings settings) => new ReplicaSettingsCheck().Validate(null, settings).FailureMessage;

    private static ReplicaSettings Bind(string settings) => new ConfigurationBuilder()
        .AddCommandLine($"AllowsUnauthenticatedPeers=true Id=2 ClusterId=42 DataDirectory=data Members:1=one:1 Members:2=127.0.0.2:2 {settings.Trim()}".Split(' '))
        .Build()
        .Get<ReplicaSettings>()!;
}
