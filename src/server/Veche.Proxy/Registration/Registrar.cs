using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Registration;

/// <summary>Keeps the proxy's address under <c>--resolver-prefix</c>, with a lease, in the form in which etcd's clients and proxies read it.</summary>
internal sealed class Registrar(MemberPool members, KeySpace keys, GrpcProxyOptions options, ProxyLog log, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (options.ResolverPrefix is not null && !stopping.IsCancellationRequested)
        {
            long lease = 0;
            try
            {
                lease = await RegisterAsync(stopping).ConfigureAwait(false);
                log.Registered(options.AdvertiseClientUrl!, options.ResolverTtlSeconds);
                await KeepAsync(lease, stopping).ConfigureAwait(false);
            }
            catch (RpcException exception) when (!stopping.IsCancellationRequested)
            {
                log.NotRegistered(exception.Status.Detail);
            }
            catch (Exception exception) when (stopping.IsCancellationRequested && exception is OperationCanceledException or RpcException)
            {
                await RevokeAsync(lease).ConfigureAwait(false);
                return;
            }

            await Task.Delay(Pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>What the proxies under the prefix have said of themselves.</summary>
    /// <exception cref="RpcException">The cluster could not be asked.</exception>
    public async Task<IReadOnlyList<Member>> ListAsync(CancellationToken cancellationToken)
    {
        ByteString start = keys.Inside(ByteString.CopyFromUtf8(options.ResolverPrefix + "/"));
        ByteString end = keys.Inside(ByteString.CopyFromUtf8(options.ResolverPrefix + "0"));
        RangeResponse found = await members.CallAsync(
            invoker => new KV.KVClient(invoker).RangeAsync(
                new RangeRequest { Key = start, RangeEnd = end, Serializable = true }, cancellationToken: cancellationToken)).ConfigureAwait(false);
        return [.. found.Kvs.Select(static one => Read(one.Value)).OfType<Member>()];
    }

    private static byte[] Write(string address)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteNumber("Op", 0);
            json.WriteString("Addr", address);
            json.WriteString("Metadata", $$"""{"name":"{{JsonEncodedText.Encode(Environment.MachineName)}}"}""");
            json.WriteEndObject();
        }

        return text.ToArray();
    }

    /// <summary>Null for what no proxy has written.</summary>
    private static Member? Read(ByteString value)
    {
        try
        {
            using var entry = JsonDocument.Parse(value.Memory);
            using var about = JsonDocument.Parse(entry.RootElement.GetProperty("Metadata").GetString() ?? "{}");
            return new Member
            {
                Name = about.RootElement.TryGetProperty("name", out JsonElement name) ? name.GetString() ?? string.Empty : string.Empty,
                ClientURLs = { entry.RootElement.GetProperty("Addr").GetString() ?? string.Empty },
            };
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    private async Task<long> RegisterAsync(CancellationToken stopping)
    {
        var grant = new LeaseGrantRequest { TTL = options.ResolverTtlSeconds };
        LeaseGrantResponse granted = await members.CallAsync(
            invoker => new Lease.LeaseClient(invoker).LeaseGrantAsync(grant, cancellationToken: stopping)).ConfigureAwait(false);
        var put = new PutRequest
        {
            Key = keys.Inside(ByteString.CopyFromUtf8($"{options.ResolverPrefix}/{options.AdvertiseClientUrl}")),
            Value = ByteString.CopyFrom(Write(options.AdvertiseClientUrl!)),
            Lease = granted.ID,
        };
        await members.CallAsync(invoker => new KV.KVClient(invoker).PutAsync(put, cancellationToken: stopping)).ConfigureAwait(false);
        return granted.ID;
    }

    /// <summary>Returns when the lease is gone, after a long time without the cluster: the address is put there anew then.</summary>
    private async Task KeepAsync(long lease, CancellationToken stopping)
    {
        var line = new Leases.KeepAliveLine(members, new Caller(string.Empty, [], RequiresLeader: false), time);
        Task running = line.RunAsync();
        try
        {
            while ((await line.RenewAsync(lease).WaitAsync(stopping).ConfigureAwait(false)).TTL > 0)
            {
                await Task.Delay(TimeSpan.FromSeconds(options.ResolverTtlSeconds / 3.0), time, stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            line.End();
            await running.ConfigureAwait(false);
        }
    }

    private async Task RevokeAsync(long lease)
    {
        if (lease == 0)
        {
            return;
        }

        try
        {
            await members.CallAsync(
                invoker => new Lease.LeaseClient(invoker).LeaseRevokeAsync(
                    new LeaseRevokeRequest { ID = lease }, deadline: DateTime.UtcNow.AddSeconds(1))).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // It ends by itself.
        }
    }
}
