using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Cli.Tests.Client;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Everyday;

/// <summary>A member, a folder, and the command line.</summary>
internal sealed class Shop(VecheServer server, ServerOptions options, string folder) : IAsyncDisposable
{
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);

    public VecheServer Server => server;

    public ServerOptions Options => options;

    public string Folder => folder;

    public GrpcChannel Channel => _channel;

    public KV.KVClient Keys => new(_channel);

    public Lease.LeaseClient Leases => new(_channel);

    public static async Task<Shop> OpenAsync(Func<ServerOptions, string, ServerOptions>? change = null)
    {
        string folder = Directory.CreateTempSubdirectory("veche-shop-").FullName;
        ServerOptions options = change?.Invoke(QuickServer.Options, folder) ?? QuickServer.Options;
        VecheServer server = await QuickServer.StartAsync(options);
        return new Shop(server, options, folder);
    }

    /// <summary>Copies the directory of a member that has stopped.</summary>
    public static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>The words of a command, in which @ stands for the folder.</summary>
    public string[] Words(string line) =>
        Run.WithoutDeadline([.. line.Split(' ').Select(word => word == "''" ? string.Empty : word.Replace("@", folder)), "--endpoints", server.ClientAddresses[0]]);

    public Task<Ended> TryAsync(string line) => Run.CommandAsync(Words(line));

    public async Task<string> DoAsync(params string[] lines)
    {
        string output = string.Empty;
        foreach (string line in lines)
        {
            (int code, output, string error) = await TryAsync(line);
            Assert.True(code == 0, $"{line}: {output}{error}");
        }

        return output;
    }

    /// <summary>Runs the command that was printed after these words, and confirms.</summary>
    public static Task<Ended> PasteAsync(string said, string lead) =>
        Run.CommandAsync([.. said.Split($"{lead}: veche ")[1].Split('\n')[0].Trim().Split(' ').Select(static word => word.Trim('\'')), "--yes"]);

    public async Task DoArchivedAsync(params string[] lines)
    {
        foreach (string line in lines)
        {
            await DoAsync(line);
            await UntilAsync(() => server.Archive!.Through >= server.Member.Store.AppliedIndex);
        }
    }

    public async Task<JsonNode[]> JsonAsync(string line) =>
        [.. (await DoAsync(line + " -o json")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static json => JsonNode.Parse(json)!)];

    public async Task<string> GrantAsync() => (await DoAsync("lease grant 60")).Split(' ')[1];

    /// <summary>Turns authentication on. The user ann may read and write below a/.</summary>
    public Task AddUsersAsync() => DoAsync(
        "user add root:r", "user grant-role root root", "user add ann:a", "role add a", "role grant-permission a readwrite a/ --prefix", "user grant-role ann a",
        "auth enable");

    public string State() => string.Join(' ', server.Member.Store
        .Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }, new() { IsMember = true })
        .Kvs.Select(static kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}{(kv.Lease == 0 ? null : "*")}"));

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await server.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
