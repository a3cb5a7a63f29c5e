using System.Diagnostics;
using System.Globalization;
using Grpc.Net.Client;

namespace Veche.Conformance;

/// <summary>One member process of Veche or of Debian's etcd, with a directory and ports of its own.</summary>
internal sealed class SingleMember : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-single-").FullName;
    private readonly Process _process;
    private readonly StringWriterPair _output;

    private SingleMember(bool isEtcd, string? dataDirectory, string[] more)
    {
        int[] ports = TestPorts.Free(2);
        ClientUrl = Url(ports[0]);
        DataDirectory = dataDirectory ?? Path.Combine(_directory, "data");
        string peer = more.FirstOrDefault(static flag => flag.StartsWith("--initial-advertise-peer-urls=", StringComparison.Ordinal))?.Split('=', 2)[1] ?? Url(ports[1]);
        Flags =
        [
            "--name", "single", "--data-dir", DataDirectory,
            "--listen-client-urls", ClientUrl, "--advertise-client-urls", ClientUrl,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", "single=" + peer,
            .. more,
        ];
        _process = isEtcd ? Processes.Start("etcd", Flags, out _output) : Processes.Start(Processes.Veche, ["serve", .. Flags], out _output);
        Channel = GrpcChannel.ForAddress(ClientUrl, new GrpcChannelOptions { MaxReceiveMessageSize = null });
    }

    public string[] Flags { get; }

    public string ClientUrl { get; }

    public string DataDirectory { get; }

    public GrpcChannel Channel { get; }

    public static async Task<SingleMember> StartAsync(bool isEtcd, string? dataDirectory = null, params string[] more)
    {
        var member = new SingleMember(isEtcd, dataDirectory, more);
        await UntilAsync(() =>
        {
            Assert.False(member._process.HasExited, member._output.Errors);
            return Health.IsGoodAsync(member.ClientUrl);
        });
        return member;
    }

    /// <summary>Cleanly, so that its store is on the disk.</summary>
    public async Task StopAsync()
    {
        await Processes.RunAsync("kill", _process.Id.ToString(CultureInfo.InvariantCulture));
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
}
