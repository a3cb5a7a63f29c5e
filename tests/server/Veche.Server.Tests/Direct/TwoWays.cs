using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Veche.Api;
using Veche.Server.Semantics;

namespace Veche.Server.Tests.Direct;

/// <summary>
/// Sends the same request on the direct way and through gRPC's own layers, and writes down all that comes of it. The type with "+proto" means the same, and
/// clients hardly use it: that is what the direct way leaves to gRPC.
/// </summary>
internal sealed class TwoWays : IDisposable
{
    public const string Direct = "application/grpc";
    public const string Ordinary = "application/grpc+proto";

    private static readonly string[] Counters =
    [
        "grpc_server_", "etcd_network_client_grpc_", "etcd_server_client_requests_total", "veche_writes_total", "etcd_server_range_duration_seconds_count",
        "veche_admission", "etcd_server_request_duration_seconds_count"
    ];

    private readonly HttpClient _client;

    public TwoWays(string address) => _client = new HttpClient(new SocketsHttpHandler()) { BaseAddress = new Uri(address) };

    /// <summary>A message as it is on the wire.</summary>
    public static byte[] Framed(IMessage message) => Framed(message.ToByteArray());

    public static byte[] Framed(byte[] message, byte flag = 0)
    {
        byte[] framed = [flag, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.Length);
        return framed;
    }

    public void Dispose() => _client.Dispose();

    /// <summary>Everything that a client sees of the answer, and that the member counts for it.</summary>
    public async Task<string> AnswerAsync(string way, string method, byte[] body, params (string Name, string Value)[] headers)
    {
        Dictionary<string, double> before = await CountAsync();
        using HttpRequestMessage request = Request(way, method, body, headers);
        using HttpResponseMessage response = await _client.SendAsync(request);
        byte[] message = await response.Content.ReadAsByteArrayAsync();
        List<string> lines = [$"{(int)response.StatusCode}", Said(method, message)];
        lines.AddRange(Lines("header", response.Headers));
        lines.AddRange(Lines("header", response.Content.Headers));
        lines.AddRange(Lines("trailer", response.TrailingHeaders));
        lines.Add(Since(before, await CountAsync()));
        return string.Join('\n', lines);
    }

    /// <summary>Begins a call, gives it up when the member has taken it, and returns what the member has counted when it has noticed.</summary>
    public async Task<string> GivenUpAsync(string way, string method, byte[] body, params (string Name, string Value)[] headers)
    {
        using var gone = new CancellationTokenSource();
        using HttpRequestMessage request = Request(way, method, body, headers);
        Dictionary<string, double> before = await CountAsync();
        Task<HttpResponseMessage> call = _client.SendAsync(request, gone.Token);
        await UntilMoreAsync(before, "grpc_server_started_total");
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await UntilMoreAsync(before, "grpc_server_handled_total");
        return Since(before, await CountAsync());
    }

    /// <summary>Takes an answer as it comes: its bytes, or null when it is broken off.</summary>
    public async Task<byte[]?> TakeAsync(string method, byte[] body, params (string Name, string Value)[] headers)
    {
        using HttpRequestMessage request = Request(Direct, method, body, headers);
        try
        {
            using HttpResponseMessage response = await _client.SendAsync(request);
            return await response.Content.ReadAsByteArrayAsync();
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private Task UntilMoreAsync(Dictionary<string, double> before, string counter) =>
        UntilAsync(async () => Sum(before, counter) != Sum(await CountAsync(), counter));

    /// <summary>What the member has counted until now, without what depends on the time.</summary>
    private async Task<Dictionary<string, double>> CountAsync()
    {
        string text = await _client.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        return text.Split('\n')
            .Where(static line =>
                Counters.Any(counter => line.StartsWith(counter, StringComparison.Ordinal))
                && !line.Contains("seconds_bucket", StringComparison.Ordinal)
                && !line.Contains("seconds_sum", StringComparison.Ordinal))
            .Select(static line => line.Split(' '))
            .ToDictionary(static parts => parts[0], static parts => double.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture));
    }

    private static HttpRequestMessage Request(string way, string method, byte[] body, (string Name, string Value)[] headers)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, $"/etcdserverpb.{(method == "Watch" ? method : "KV")}/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body)
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(way);
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        foreach ((string name, string value) in headers)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        }

        return request;
    }

    private static double Sum(Dictionary<string, double> counts, string counter) =>
        counts.Where(line => line.Key.StartsWith(counter, StringComparison.Ordinal)).Sum(static line => line.Value);

    private static string Since(Dictionary<string, double> before, Dictionary<string, double> now) =>
        string.Join(
            '\n',
            now.Where(line => line.Value != before.GetValueOrDefault(line.Key))
                .Select(line => $"counted {line.Key} {line.Value - before.GetValueOrDefault(line.Key)}")
                .Order(StringComparer.Ordinal));

    /// <summary>An answer without revisions, which move on from one write to the next.</summary>
    private static string Said(string method, byte[] framed)
    {
        if (framed.Length < 5)
        {
            return Convert.ToHexString(framed);
        }

        Assert.Equal(framed.Length - 5, BinaryPrimitives.ReadInt32BigEndian(framed.AsSpan(1)));
        IMessage answer = method == "Txn" ? TxnResponse.Parser.ParseFrom(framed.AsSpan(5)) : PutResponse.Parser.ParseFrom(framed.AsSpan(5));
        PutResponse? put = answer as PutResponse ?? ((TxnResponse)answer).Responses.FirstOrDefault()?.ResponsePut;
        foreach (ResponseHeader? header in new[] { put?.Header, (answer as TxnResponse)?.Header })
        {
            header?.Revision = 0;
        }

        put?.PrevKv?.ModRevision = 0;
        put?.PrevKv?.Version = 0;
        return $"{framed[0]} {Convert.ToHexString(answer.ToByteArray())}";
    }

    /// <summary>Without what Kestrel says beside every answer, and gRPC does not ask for.</summary>
    private static IEnumerable<string> Lines(string kind, HttpHeaders headers) =>
        headers.Where(static header => header.Key is not ("Date" or "Content-Length"))
            .Select(header => $"{kind} {header.Key}: {string.Join('|', header.Value.Select(value => Lasting(header.Key, value)))}")
            .Order(StringComparer.Ordinal);

    /// <summary>What does not change from one call to the next.</summary>
    private static string Lasting(string name, string value) => name switch
    {
        "veche-token" => (CausalToken.Parse(value) with { Revision = 0 }).ToString(),
        "veche-revision" or "veche-age-ms" => long.Parse(value, System.Globalization.CultureInfo.InvariantCulture) >= 0 ? "a number" : value,
        _ => value,
    };
}
