using System.Net;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Tests;

/// <summary>A gRPC server that answers nothing by itself: a test takes each call and answers it.</summary>
internal sealed class ScriptedMember : IAsyncDisposable
{
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly CancellationTokenSource _stop = new();
    private readonly WebApplication _web;

    private ScriptedMember()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel =>
        {
            (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (null, null);
            kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2);
        });
        _web = builder.Build();
        _web.Run(async context =>
        {
            var call = new Call(context);
            context.Response.ContentType = "application/grpc";
            _calls.Writer.TryWrite(call);
            await call.Ended.Task.WaitAsync(_stop.Token);
        });
    }

    public string Address => _web.Urls.First();

    public static async Task<ScriptedMember> StartAsync()
    {
        var member = new ScriptedMember();
        await member._web.StartAsync();
        return member;
    }

    /// <summary>A pool that has this member several times.</summary>
    public MemberPool CreatePool(int count) => new(
        Enumerable.Repeat(MemberAddress.Parse(Address, false), count),
        static address => new MemberLink(address, new GrpcProxyOptions(), new MemberTls(new MemberTlsFiles()), new StoppedClock()),
        new ProxyLog(NullLogger.Instance));

    public Task<Call> NextCallAsync() => _calls.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _web.DisposeAsync();
        _stop.Dispose();
    }

    internal sealed class Call(HttpContext context)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<T> ReadAsync<T>(MessageParser<T> parser)
            where T : IMessage<T> =>
            Frames.Parse(parser, (await Frames.ReadAsync(context.Request.Body, int.MaxValue, "too large", TestContext.Current.CancellationToken))!);

        public async Task WriteAsync(IMessage message) => await context.Response.Body.WriteAsync(Frames.Of(message));

        public void End(StatusCode code)
        {
            Reply.Refuse(context, new Status(code, "as scripted"));
            Ended.SetResult();
        }

        public void Reset()
        {
            context.Abort();
            Ended.SetResult();
        }
    }
}
