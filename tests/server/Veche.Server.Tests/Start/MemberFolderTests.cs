using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;

namespace Veche.Server.Tests.Start;

/// <summary>Scripts for etcd copy, move, replace and delete member/. eng/check-member-folder compares generated sequences with etcd itself.</summary>
public sealed class MemberFolderTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche's folder-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("rm -r data && mkdir data && cp -r saved data/member", 2)]
    [InlineData("rm -r data/member/*", 0)]
    [InlineData("mv data/member elsewhere && rmdir data", 0)]
    public async Task After_an_upgrade_the_folder_is_the_whole_member(string script, long writes)
    {
        await CountAndWriteAsync(layout: 1);
        await CountAndWriteAsync();
        await RunAsync(_directory, "cp -r data/member saved");
        await CountAndWriteAsync();
        await RunAsync(_directory, script);
        Assert.Equal(writes, await CountAndWriteAsync());
    }

    [Theory]
    [InlineData("rm -r data/member", null, 1, 0)]
    [InlineData("rm -r data/member/*", "wal", 1, 0)]
    [InlineData("rm -r data/member", null, 0, 2)]
    [InlineData("rm -r data/member && mv saved data/member", null, 0, 2)]
    [InlineData("rm -r data/member && mv saved data/member", null, 1, 1)]
    public async Task In_layout_1_the_member_stops_and_each_printed_command_works(string script, string? wal, int choice, long writes)
    {
        await CountAndWriteAsync(wal: wal);
        await RunAsync(_directory, "cp -r data/member saved && mkdir -p data/before-reset/store");
        await CountAndWriteAsync(layout: 1, wal);
        await RunAsync(_directory, script);
        ServerStartException refusal = await Assert.ThrowsAsync<ServerStartException>(() => CountAndWriteAsync(wal: wal));
        await RunAsync(_directory, CommandsIn(refusal.Message)[choice]);
        Assert.Equal(writes, await CountAndWriteAsync(wal: wal));
    }

    [Theory]
    [InlineData("rm -r data && mkdir data && mv saved data/member", "data", "holds only a marker")]
    [InlineData("cp -r saved/* data/member", "data", "holds only a marker")]
    [InlineData("true", "data/member", "is the folder member/")]
    public async Task A_copy_without_data_and_the_folder_as_a_data_directory_are_refused(string script, string data, string cause)
    {
        await CountAndWriteAsync(layout: 1);
        await RunAsync(_directory, "cp -r data/member saved");
        await CountAndWriteAsync();
        await RunAsync(_directory, script);
        Assert.Contains(cause, (await Assert.ThrowsAsync<ServerStartException>(() => CountAndWriteAsync(data: data))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_linked_log_keeps_the_directory_in_layout_1()
    {
        await CountAndWriteAsync(layout: 1);
        await RunAsync(_directory, "mv data/log fast && ln -s ../fast data/log");
        Assert.Equal(1, await CountAndWriteAsync());
    }

    [Fact]
    public async Task Nothing_is_moved_from_under_a_running_member()
    {
        await CountAndWriteAsync(layout: 1);
        using var running = new Log.RealDisk(Path.Combine(_directory, "data", "log"));
        await Assert.ThrowsAsync<ServerStartException>(() => CountAndWriteAsync());
        Assert.True(Directory.Exists(Path.Combine(_directory, "data", "store")));
    }

    internal static string[] CommandsIn(string refusal) =>
        [.. Regex.Matches(refusal, @": ((rm|mkdir) .*?')(\. |$)").Select(static match => match.Groups[1].Value)];

    internal static async Task RunAsync(string directory, string command)
    {
        Platform.NeedsLinux("it runs shell commands");
        using var shell = System.Diagnostics.Process.Start("sh", ["-c", $"cd \"$0\" && {command}", directory]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    /// <summary>Arranges a stopped member's files as a release with layout 1 had them.</summary>
    internal static Task ToLayout1Async(string directory) => RunAsync(directory, """
        for name in identity.json log store auto-compaction taken-from-etcd.json; do [ ! -e member/$name ] || mv member/$name .; done
        rm -rf member/snap/db member/wal/0-veche.wal member/snap/veche-layout-2
        for file in member/*/*/*.before-takeover; do [ ! -e "$file" ] || mv "$file" "${file%/*/*}/$(basename "$file" .before-takeover)"; done
        rm -rf member/*/taken-over-by-veche
        [ -e member/snap/db ] || { rmdir member/snap && touch member/veche-data-is-beside-this-folder member-is-marked; }
        """);

    private Task<VecheServer> StartAsync(string? wal, string data) => QuickServer.StartAsync(QuickServer.Options with
    {
        Memory = false,
        DataDirectory = Path.Combine(_directory, data),
        WalDirectory = wal is null ? null : Path.Combine(_directory, wal),
    });

    /// <summary>Starts the member, writes once, stops, and leaves the directory in a layout.</summary>
    /// <returns>How many writes it had before.</returns>
    private async Task<long> CountAndWriteAsync(int layout = 2, string? wal = null, string data = "data")
    {
        PutResponse put;
        await using (VecheServer server = await StartAsync(wal, data))
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
            put = await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a"), PrevKv = true });
        }

        if (layout == 1)
        {
            await ToLayout1Async(Path.Combine(_directory, data));
        }

        return put.PrevKv?.Version ?? 0;
    }
}
