using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Tests.Integrity;
using static Veche.Server.Tests.Tls.Certificates;

namespace Veche.Server.Tests;

/// <summary>Lines that people who run etcd search its logs for, and alert on.</summary>
public sealed class EtcdLogLinesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-log-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_member_says_that_it_leads_and_when_a_compaction_is_done_and_checked()
    {
        using var log = new EventLog();
        var leads = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        log.Saying = (id, text) => _ = id == 100 && text.Contains("became leader", StringComparison.Ordinal) && leads.TrySetResult(text);
        await using VecheServer server = await QuickServer.StartAsync(
            QuickServer.Options with { CompactHashCheckEnabled = true, CompactHashCheckTime = TimeSpan.FromMilliseconds(50) }, log);
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var keys = new KV.KVClient(channel);
        await keys.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        PutResponse put = await keys.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        await keys.CompactAsync(new CompactionRequest { Revision = put.Header.Revision });

        // etcd's first members exist since term 1, and some of its users expect the first leader in the next.
        Assert.Equal(2UL, put.Header.RaftTerm);
        Assert.Contains($"{put.Header.MemberId:x} became leader at term {put.Header.RaftTerm}", await leads.Task, StringComparison.Ordinal);
        Assert.StartsWith("finished scheduled compaction", await log.Said(267), StringComparison.Ordinal);
        Assert.StartsWith("finished compaction hash check", await log.Said(306), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_shows_no_certificate_is_told_of_with_the_reason()
    {
        using X509Certificate2 root = Issue("CN=root", null, isAuthority: true);
        using X509Certificate2 own = Issue("CN=server", root, purpose: ForServers, hosts: "localhost");
        (string certificate, string key) = Write(_directory, "server", own);
        using var log = new EventLog();
        await using VecheServer server = await QuickServer.StartAsync(
            QuickServer.Options with
            {
                ListenClientUrls = [new Uri("https://127.0.0.1:0")],
                ClientTls = new TlsFiles(certificate, key, Write(_directory, "root", root).Certificate, RequireClientCertificate: true)
            },
            log);
        var url = new Uri(server.ClientAddresses[0]);
        using var tcp = new TcpClient(AddressFamily.InterNetwork);
        await tcp.ConnectAsync(url.Host, url.Port);
        using var secured = new SslStream(tcp.GetStream(), leaveInnerStreamOpen: false, static (_, _, _, _) => true);
        try
        {
            await secured.AuthenticateAsClientAsync("localhost");
        }
        catch (Exception exception) when (exception is IOException or System.Security.Authentication.AuthenticationException)
        {
            // With TLS 1.3 a client learns of it later or here, as it comes.
        }

        string said = await log.Said(282);
        Assert.StartsWith($"rejected connection on client endpoint from {tcp.Client.LocalEndPoint}: ", said, StringComparison.Ordinal);
        Assert.EndsWith("client certificate authentication failed (remote error: tls: bad certificate): none was shown", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_that_etcd_gives_up_are_told_of_in_its_words()
    {
        using var log = new EventLog();
        ServerOptions options = ServerOptionsParser.Parse(["--enable-v2", "--max-wals", "5"], static _ => null);
        await using VecheServer server = await QuickServer.StartAsync(QuickServer.Options with { Ignored = options.Ignored }, log);
        Assert.Equal(
            "accepted settings that have no effect here: enable-v2 (--enable-v2 is deprecated in 3.5 and will be decommissioned in 3.6.), max-wals",
            await log.Said(205));
    }
}
