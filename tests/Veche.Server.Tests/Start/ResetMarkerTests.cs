using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;

namespace Veche.Server.Tests.Start;

/// <summary>Scripts for etcd delete member/. The member then neither keeps its keys silently, nor deletes them.</summary>
public sealed class ResetMarkerTests : IDisposable
{
    private const string Finish = "finish the reset: (.*)";
    private const string Undo = @"mistake: (.*)\. To finish";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-reset-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("rm -rf data/member", null, Finish, false)]
    [InlineData("rm -rf data/member/*", "wal", Finish, false)]
    [InlineData("rm -rf data/member", null, Undo, true)]
    public async Task The_member_stops_and_each_printed_command_works_also_a_second_time(string reset, string? wal, string advice, bool keepsKey)
    {
        Assert.False(await HadKeyAsync(wal));
        for (int round = 0; round < 2; round++)
        {
            await RunAsync(reset);
            ServerStartException refusal = await Assert.ThrowsAsync<ServerStartException>(() => HadKeyAsync(wal));
            await RunAsync(Regex.Match(refusal.Message, advice).Groups[1].Value);
            Assert.Equal(keepsKey, await HadKeyAsync(wal));
        }
    }

    private async Task RunAsync(string command)
    {
        using var shell = System.Diagnostics.Process.Start("sh", ["-c", $"cd '{_directory}' && {command}"]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    /// <summary>Starts the member, puts the key, and stops.</summary>
    private async Task<bool> HadKeyAsync(string? wal)
    {
        await using VecheServer server = await QuickServer.StartAsync(QuickServer.Options with
        {
            Memory = false,
            DataDirectory = Path.Combine(_directory, "data"),
            WalDirectory = wal is null ? null : Path.Combine(_directory, wal),
        });
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        return (await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a"), PrevKv = true })).PrevKv is not null;
    }
}
