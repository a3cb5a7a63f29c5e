using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Server.Options;

namespace Veche.Server.Tests;

/// <summary>What a member makes of a data directory that was not there.</summary>
public sealed class FirstStartTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-first-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Its_data_is_for_its_owner_alone()
    {
        ServerOptions options = Options();
        await using (VecheServer server = await QuickServer.StartAsync(options))
        {
            await server.Published;
        }

        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
            foreach (string part in new[] { string.Empty, "member", "member/log", "member/store" })
            {
                Assert.Equal(Owner, File.GetUnixFileMode(Path.Combine(options.DataDirectory, part)));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_that_finds_its_port_in_use_holds_nobody_to_its_flags(bool isForPeers)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var inUse = new Uri($"http://{other.LocalEndpoint}");
        ServerOptions first = Founding(new Uri("http://127.0.0.1:1"));
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(
            isForPeers ? first with { ListenPeerUrls = [inUse] } : first with { ListenClientUrls = [inUse] }));
        Assert.Contains($"cannot listen for {(isForPeers ? "peers" : "clients")} on http://{other.LocalEndpoint}: ", refused.Message, StringComparison.Ordinal);

        // As the message says: another address, here and in what the others are told.
        ServerOptions second = Founding(new Uri("http://127.0.0.1:2"));
        await using VecheServer server = await QuickServer.StartAsync(second);
        Assert.Equal(ClusterIdentity.Of(second).Self, server.MemberId);
    }

    [Fact]
    public async Task A_directory_of_etcds_is_refused()
    {
        ServerOptions options = Options();
        Directory.CreateDirectory(Path.Combine(options.DataDirectory, "member", "snap"));
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(options));
        Assert.Contains("veche restore", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["member"], Directory.EnumerateFileSystemEntries(options.DataDirectory).Select(Path.GetFileName));
    }

    [Fact]
    public async Task One_that_asks_the_cluster_in_vain_can_be_given_up()
    {
        // It takes the question, and never answers.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var self = new Uri("http://127.0.0.1:1");
        using var stop = new CancellationTokenSource();
        Task<VecheServer> starting = VecheServer.StartAsync(
            Options() with
            {
                JoinExisting = true,
                AdvertisePeerUrls = [self],
                InitialCluster = [("default", self), ("other", new Uri($"http://{silent.LocalEndpoint}"))]
            },
            NullLoggerFactory.Instance,
            stop.Token);
        using Socket asked = await silent.AcceptSocketAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    private ServerOptions Founding(Uri peerUrl) => Options() with { AdvertisePeerUrls = [peerUrl], InitialCluster = [("default", peerUrl)] };

    private ServerOptions Options() => QuickServer.Options with
    {
        Memory = false,
        DataDirectory = Path.Combine(_directory, "data"),
    };
}
