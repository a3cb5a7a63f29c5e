using Veche.Server;

namespace Veche.Cli.Tests.Serve;

/// <summary>A start on a full volume. The first write of a start goes to <c>/dev/full</c>, and the next start finds space.</summary>
[Trait("Category", "Slow")]
public sealed class FullVolumeTests : IDisposable
{
    private const string Waits = "The member waits for space";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-full-start-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restart_waits_for_space_and_can_be_shut_down(bool goesOn)
    {
        await using (VecheServer first = await QuickServer.StartAsync(
            QuickServer.Options with { Memory = false, DataDirectory = _directory }))
        {
            await first.Published;
        }

        using ChildProcess member = StartWithoutSpace();
        Assert.Contains("not enough space", await ChildProcess.LineWithAsync(member.Error, Waits), StringComparison.Ordinal);
        if (goesOn)
        {
            await ChildProcess.LineWithAsync(member.Error, "ready to serve client requests");
        }

        Assert.Equal(0, await member.TerminateAsync());
    }

    [Fact]
    public async Task A_first_start_exits_and_says_why()
    {
        using ChildProcess member = StartWithoutSpace();
        string said = await ChildProcess.RestOfAsync(member.Error);
        Assert.Contains("not enough space", said, StringComparison.Ordinal);
        Assert.DoesNotContain(Waits, said, StringComparison.Ordinal);
    }

    /// <summary>Without file locks: another test may have the device open.</summary>
    private ChildProcess StartWithoutSpace()
    {
        Platform.LinkToFullDevice(Path.Combine(_directory, ".veche-write-test"));
        return ChildProcess.Shell(
            "DOTNET_SYSTEM_IO_DISABLEFILELOCKING=1 exec dotnet \"$0\" serve --data-dir \"$1\" "
                + "--listen-client-urls $2 --advertise-client-urls $2 --listen-peer-urls $2",
            ChildProcess.Program,
            _directory,
            "http://127.0.0.1:0");
    }
}
