using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Cli.Tests.Client;
using Veche.Client;
using Veche.Proxy;
using Veche.Remote;

namespace Veche.Cli.Tests.Promises;

internal enum Outcome { Done, NothingChanged, Unknown }

/// <summary>What a caller was told. A read says whether it found its key.</summary>
internal sealed record Answer(Outcome Outcome, bool Found = false, string Text = "");

/// <summary>One call, with a key and a lease of its own.</summary>
internal sealed record Call(Kind Kind, Way Way)
{
    public string Key => $"p/{Kind}/{Way}";

    public long Lease => 1 + (10 * (int)Kind) + (int)Way;

    /// <summary>Identifies a granted lease, whose id the member chooses.</summary>
    public long TtlSeconds => 100_000 + Lease;
}

/// <summary>Every way into one member.</summary>
internal sealed class Ways : IAsyncDisposable
{
    private static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));
    private static readonly Marshaller<byte[]> Raw = new(static bytes => bytes, static bytes => bytes);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Never };
    private readonly string _endpoint;
    private readonly GrpcProxy _proxy;
    private readonly GrpcChannel _toMember;
    private readonly GrpcChannel _toProxy;

    private Ways(TestMember member, GrpcProxy proxy)
    {
        (_endpoint, _proxy, _toMember) = (member.Endpoint, proxy, member.Connect());
        _toProxy = GrpcChannel.ForAddress(proxy.Addresses[0], new GrpcChannelOptions { HttpClient = _http });
    }

    public static async Task<Ways> OpenAsync(TestMember member) => new(member, await GrpcProxy.StartAsync(
        new GrpcProxyOptions { Endpoints = [member.Endpoint], ListenAddress = "127.0.0.1:0" }, NullLoggerFactory.Instance));

    /// <summary>How many calls for keys the member has begun.</summary>
    public async Task<int> CountCallsAsync() => (await _http.GetStringAsync(new Uri($"{_endpoint}/metrics"))).Split('\n')
        .Where(static line => line.StartsWith("grpc_server_started_total", StringComparison.Ordinal) && line.Contains(".KV", StringComparison.Ordinal))
        .Sum(static line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    public GrpcChannel ChannelOf(Way way) => way == Way.Proxy ? _toProxy : _toMember;

    /// <summary>Any way but the .NET client, which takes no headers.</summary>
    public Task<Answer> SendAsync(Call call, Metadata headers) => call.Way switch
    {
        Way.CommandLine => RunAsync(call, headers),
        Way.Json => PostAsync(call, headers),
        _ => InvokeAsync(call, headers),
    };

    public static async Task<Answer> SendAsync(Call call, VecheClient client)
    {
        try
        {
            Task made = call.Kind switch
            {
                Kind.Put => client.PutAsync(call.Key, "v"),
                Kind.Delete => client.DeleteAsync(KeyRange.Prefix(call.Key)),
                Kind.Transaction => client.CommitAsync(new Transaction().Then(Operation.Put("other", "v"), Operation.Put(call.Key, "v"))),
                Kind.Revoke => client.Leases.RevokeAsync(call.Lease),
                Kind.Grant => client.Leases.TryGrantAsync(call.Lease, TimeSpan.FromSeconds(call.TtlSeconds)),
                Kind.AddRole => client.Auth.AddRoleAsync(call.Key),
                _ => Task.CompletedTask,
            };
            await made;
            return new Answer(Outcome.Done, call.Kind switch
            {
                Kind.Get => await client.GetAsync(call.Key) is not null,
                Kind.Range => (await client.RangeAsync(KeyRange.Prefix(call.Key))).Count > 0,
                Kind.ReadTransaction => (await client.CommitAsync(new Transaction().Then(Operation.Read(call.Key)))).Reads is [[_]],
                Kind.Compare => (await client.CommitAsync(new Transaction().When(Condition.Exists(call.Key)))).Succeeded,
                _ => false,
            });
        }
        catch (VecheException failure)
        {
            return new Answer(failure is VecheOutcomeUnknownException ? Outcome.Unknown : Outcome.NothingChanged, Text: failure.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _toProxy.Dispose();
        _http.Dispose();
        await _proxy.DisposeAsync();
    }

    private async Task<Answer> RunAsync(Call call, Metadata headers)
    {
        string[] command = call.Kind switch
        {
            Kind.Put => ["put", call.Key, "v"],
            Kind.Delete => ["del", call.Key, "--prefix"],
            Kind.Transaction => ["txn", "--then", "put other v", "--then", $"put {call.Key} v"],
            Kind.Revoke => ["lease", "revoke", $"{call.Lease:x}"],
            Kind.Grant => ["lease", "grant", $"{call.TtlSeconds}"],
            Kind.AddRole => ["role", "add", call.Key],
            Kind.Get => ["get", call.Key],
            Kind.Range => ["get", call.Key, "--prefix"],
            Kind.ReadTransaction => ["txn", "--then", $"get {call.Key}"],
            _ => ["txn", "--if", $"version(\"{call.Key}\") = 1"],
        };
        IEnumerable<string> options = headers.Select(static header =>
            $"--{(header.Key == MetadataNames.ReadConcern ? "consistency" : header.Key[MetadataNames.Prefix.Length..])}={header.Value}");
        Ended ended = await Run.CommandAsync([.. command, .. options, "--endpoints", _endpoint]);
        return new Answer(
            ended.Code switch { 0 => Outcome.Done, ExitCode.OutcomeUnknown => Outcome.Unknown, _ => Outcome.NothingChanged },
            ended.Output.Contains(call.Kind == Kind.Compare ? "SUCCESS" : call.Key, StringComparison.Ordinal),
            ended.Error);
    }

    private async Task<Answer> PostAsync(Call call, Metadata headers)
    {
        (_, _, string path, IMessage message) = RequestOf(call);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{_endpoint}/v3/{path}") { Content = new StringContent(Json.Format(message)) };
        headers.ToList().ForEach(header => request.Headers.Add(header.Key, header.Value));
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            string body = await response.Content.ReadAsStringAsync();
            string warning = response.Headers.TryGetValues(MetadataNames.Warning, out IEnumerable<string>? warnings) ? warnings.Single() : string.Empty;
            return !response.IsSuccessStatusCode && JsonNode.Parse(body) is { } error
                ? Failed(new RpcException(new Grpc.Core.Status((StatusCode)(int)error["code"]!, (string)error["message"]!)))
                : new Answer(Outcome.Done, body.Contains(call.Kind == Kind.Compare ? "succeeded" : "kvs", StringComparison.Ordinal), warning);
        }
        catch (HttpRequestException failure)
        {
            return new Answer(Outcome.Unknown, Text: failure.Message);
        }
    }

    private async Task<Answer> InvokeAsync(Call call, Metadata headers)
    {
        (string service, string name, _, IMessage message) = RequestOf(call);
        using AsyncUnaryCall<byte[]> made = ChannelOf(call.Way).CreateCallInvoker().AsyncUnaryCall(
            new Method<byte[], byte[]>(MethodType.Unary, $"etcdserverpb.{service}", name, Raw, Raw), null, new CallOptions(headers), message.ToByteArray());
        try
        {
            byte[] response = await made;
            bool found = call.Kind == Kind.Compare ? TxnResponse.Parser.ParseFrom(response).Succeeded : response.AsSpan().IndexOf(B(call.Key).Span) >= 0;
            return new Answer(Outcome.Done, found, MetadataCheck.WarningsOf(made.GetTrailers()) ?? string.Empty);
        }
        catch (RpcException failure)
        {
            return Failed(failure);
        }
    }

    private static Answer Failed(RpcException failure) =>
        new(CallFailure.HasNoAnswer(failure) && !CallFailure.WasNotBegun(failure) ? Outcome.Unknown : Outcome.NothingChanged, Text: failure.Status.Detail);

    private static (string Service, string Method, string JsonPath, IMessage Message) RequestOf(Call call)
    {
        (ByteString key, ByteString end) = (B(call.Key), B($"{call.Key}~"));
        static RequestOp Put(ByteString key) => new() { RequestPut = new PutRequest { Key = key, Value = B("v") } };
        return call.Kind switch
        {
            Kind.Put => ("KV", "Put", "kv/put", Put(key).RequestPut),
            Kind.Delete => ("KV", "DeleteRange", "kv/deleterange", new DeleteRangeRequest { Key = key, RangeEnd = end }),
            Kind.Transaction => ("KV", "Txn", "kv/txn", new TxnRequest { Success = { Put(B("other")), Put(key) } }),
            Kind.Revoke => ("Lease", "LeaseRevoke", "lease/revoke", new LeaseRevokeRequest { ID = call.Lease }),
            Kind.Grant => ("Lease", "LeaseGrant", "lease/grant", new LeaseGrantRequest { TTL = call.TtlSeconds }),
            Kind.AddRole => ("Auth", "RoleAdd", "auth/role/add", new AuthRoleAddRequest { Name = call.Key }),
            Kind.Get => ("KV", "Range", "kv/range", new RangeRequest { Key = key }),
            Kind.Range => ("KV", "Range", "kv/range", new RangeRequest { Key = key, RangeEnd = end }),
            Kind.ReadTransaction => ("KV", "Txn", "kv/txn", new TxnRequest { Success = { new RequestOp { RequestRange = new() { Key = key } } } }),
            _ => ("KV", "Txn", "kv/txn", new TxnRequest { Compare = { new Compare { Key = key, Version = 1 } } }),
        };
    }
}
