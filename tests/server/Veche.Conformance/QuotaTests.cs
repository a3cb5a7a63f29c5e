using System.Diagnostics;
using System.Globalization;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Veche.Conformance;

/// <summary>
/// A disk quota that is used up, which the store's engine does not recover from by itself. Always against Veche; needs a C compiler
/// for what stands in for the quota.
/// </summary>
public sealed class QuotaTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-quota-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_member_refuses_writes_and_goes_on_when_there_is_room()
    {
        string quota = Path.Combine(_directory, "quota.so");
        string usedUp = Path.Combine(_directory, "used-up");
        string data = Path.Combine(_directory, "data");
        Output compiled = await Processes.RunAsync(
            "cc", "-shared", "-fPIC", "-o", quota, Path.Combine(Processes.Root, "tests/server/Veche.Conformance/no-room.c"), "-ldl");
        Assert.True(compiled.ExitCode == 0, compiled.Errors);

        int[] ports = TestPorts.Free(2);
        string client = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{ports[0]}");
        string peer = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{ports[1]}");
        using Process member = Processes.Start(
            "env",
            [
                "LD_PRELOAD=" + quota, "QUOTA_DIRECTORY=" + data, "QUOTA_USED_UP=" + usedUp, Processes.Veche, "serve", "--data-dir", data,
                "--listen-client-urls",
                client,
                "--advertise-client-urls",
                client,
                "--listen-peer-urls",
                peer,
                "--initial-advertise-peer-urls",
                peer,
                "--initial-cluster",
                "default=" + peer,
            ],
            out StringWriterPair output);
        try
        {
            using var channel = GrpcChannel.ForAddress(client);
            var kv = new KV.KVClient(channel);
            List<string> acknowledged = [];
            await UntilAsync(() => PutAsync(kv, acknowledged));
            await File.WriteAllTextAsync(usedUp, string.Empty, TestContext.Current.CancellationToken);

            // The log may refuse a put before the store's next flush, so the quota stays used up until that flush has failed too.
            await UntilAsync(async () => !await PutAsync(kv, acknowledged) && output.Errors.Contains("Disk quota exceeded", StringComparison.Ordinal));
            int before = acknowledged.Count;

            File.Delete(usedUp);
            await UntilAsync(() => PutAsync(kv, acknowledged));
            RangeResponse all = await kv.RangeAsync(new RangeRequest
            {
                Key = ByteString.CopyFromUtf8("k"),
                RangeEnd = ByteString.CopyFromUtf8("l"),
                KeysOnly = true
            });
            Assert.Superset(acknowledged.ToHashSet(), all.Kvs.Select(static found => found.Key.ToStringUtf8()).ToHashSet());

            // How many there are before the refusal depends on whether the log had made its next file already.
            Assert.InRange(before, 1, acknowledged.Count - 1);
            Assert.False(member.HasExited, output.Errors);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail(output.Errors);
        }
        finally
        {
            member.Kill(entireProcessTree: true);
            await member.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static async Task<bool> PutAsync(KV.KVClient kv, List<string> acknowledged)
    {
        string key = "k" + acknowledged.Count.ToString("D5", CultureInfo.InvariantCulture);
        try
        {
            // Large ones: what little is written the engine keeps in memory.
            await kv.PutAsync(
                new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[64 << 10]) },
                deadline: DateTime.UtcNow.AddSeconds(10));
            acknowledged.Add(key);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!await holds())
        {
            limit.Token.ThrowIfCancellationRequested();
        }
    }
}
