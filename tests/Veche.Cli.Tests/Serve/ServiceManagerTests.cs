using System.Net.Sockets;
using System.Text;

namespace Veche.Cli.Tests.Serve;

/// <summary>What systemd hears from a member that it has started.</summary>
[Trait("Category", "Slow")]
public sealed class ServiceManagerTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-notify-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_hears_when_the_member_is_ready_gets_on_and_stops(bool isAbstract)
    {
        Platform.NeedsLinux("systemd's sockets");
        string name = isAbstract ? "@" + Path.GetFileName(_directory) : Path.Combine(_directory, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(isAbstract ? '\0' + name[1..] : name));
        using ChildProcess member = ChildProcess.Shell(
            "NOTIFY_SOCKET=$0 WATCHDOG_USEC=200000 exec dotnet \"$1\" serve --data-dir \"$2\" --listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:1 --listen-peer-urls http://127.0.0.1:0 --memory 2>/dev/null",
            name, ChildProcess.Program, Path.Combine(_directory, "data"));
        Assert.Equal("READY=1", await HearAsync(manager));
        Assert.Equal("WATCHDOG=1", await HearAsync(manager));
        Assert.Equal("WATCHDOG=1", await HearAsync(manager));
        Task<int> ended = member.TerminateAsync();
        string heard;
        do
        {
            heard = await HearAsync(manager);
        }
        while (heard == "WATCHDOG=1");

        Assert.Equal("STOPPING=1", heard);
        Assert.Equal(0, await ended);
    }

    private static async Task<string> HearAsync(Socket manager)
    {
        byte[] bytes = new byte[256];
        return Encoding.ASCII.GetString(bytes, 0, await manager.ReceiveAsync(bytes, SocketFlags.None));
    }
}
