using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Veche.Api;

namespace Veche.Cli.Tests.Drills;

/// <summary>Passes the first message of each call to a member, after a test has changed it or its parts.</summary>
internal sealed class BrokenProxy : IAsyncDisposable
{
    private static readonly Marshaller<byte[]> Raw = new(static bytes => bytes, static bytes => bytes);
    private readonly WebApplication _web;
    private readonly GrpcChannel _member;

    public BrokenProxy(string member, Action<IMessage> change)
    {
        _member = GrpcChannel.ForAddress(member, new() { HttpHandler = new SocketsHttpHandler { UseProxy = false }, DisposeHttpClient = true });
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel =>
        {
            (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (null, null);
            kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2);
        });
        _web = builder.Build();
        _web.Run(context => ServeAsync(context, change));
    }

    public string Endpoint => _web.Urls.Single();

    public Task StartAsync() => _web.StartAsync();

    public ValueTask DisposeAsync()
    {
        _member.Dispose();
        return _web.DisposeAsync();
    }

    private static IEnumerable<IMessage> PartsOf(IMessage? message) => message switch
    {
        null => [],
        WatchRequest watch => [watch.CreateRequest],
        TxnRequest txn => [txn, .. txn.Compare, .. txn.Success.Concat(txn.Failure).SelectMany(PartsOf)],
        RequestOp op => [op, .. PartsOf(op.RequestRange), .. PartsOf(op.RequestPut), .. PartsOf(op.RequestDeleteRange), .. PartsOf(op.RequestTxn)],
        _ => [message],
    };

    private async Task ServeAsync(HttpContext context, Action<IMessage> change)
    {
        string[] path = context.Request.Path.Value!.Split('/');
        byte[] request = await ScriptedMembers.ReadRequestAsync(context);
        IMessage? message = path[2] switch
        {
            "Range" => RangeRequest.Parser.ParseFrom(request),
            "Put" => PutRequest.Parser.ParseFrom(request),
            "DeleteRange" => DeleteRangeRequest.Parser.ParseFrom(request),
            "Txn" => TxnRequest.Parser.ParseFrom(request),
            "Watch" => WatchRequest.Parser.ParseFrom(request),
            _ => null,
        };
        PartsOf(message).ToList().ForEach(change);
        using AsyncDuplexStreamingCall<byte[], byte[]> call = _member.CreateCallInvoker().AsyncDuplexStreamingCall(
            new Method<byte[], byte[]>(MethodType.DuplexStreaming, path[1], path[2], Raw, Raw), null, new(cancellationToken: context.RequestAborted));
        await call.RequestStream.WriteAsync(message?.ToByteArray() ?? request);
        await (message is WatchRequest ? Task.CompletedTask : call.RequestStream.CompleteAsync());
        context.Response.ContentType = "application/grpc";
        await foreach (byte[] reply in call.ResponseStream.ReadAllAsync())
        {
            await ScriptedMembers.WriteReplyAsync(context, reply);
        }

        context.Response.AppendTrailer("grpc-status", "0");
    }
}
