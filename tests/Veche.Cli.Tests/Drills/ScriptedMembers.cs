using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Veche.Cli.Tests.Drills;

/// <summary>Three gRPC endpoints that answer the first message of each call as a test says.</summary>
internal sealed class ScriptedMembers : IAsyncDisposable
{
    private const int HeaderBytes = 5;
    private readonly WebApplication _web;
    private readonly Lock _gate = new();

    /// <param name="answer">Takes the member, the method and the request, one at a time. Returns a message, or the text of a refusal.</param>
    public ScriptedMembers(Func<int, string, byte[], object> answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel =>
        {
            (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (null, null);
            for (int member = 0; member < 3; member++)
            {
                kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2);
            }
        });
        _web = builder.Build();
        _web.Run(context => ServeAsync(context, answer));
    }

    public string[] Endpoints => [.. _web.Urls];

    public Task StartAsync() => _web.StartAsync();

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    public static async Task<byte[]> ReadRequestAsync(HttpContext context)
    {
        byte[] header = new byte[HeaderBytes];
        await context.Request.Body.ReadExactlyAsync(header);
        byte[] request = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
        await context.Request.Body.ReadExactlyAsync(request);

        // A reply before the end of a unary request would reset its stream.
        await (MethodOf(context) == "Watch" ? Task.CompletedTask : context.Request.Body.CopyToAsync(Stream.Null));
        return request;
    }

    public static async Task WriteReplyAsync(HttpContext context, byte[] message)
    {
        byte[] frame = [.. new byte[HeaderBytes], .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        await context.Response.Body.WriteAsync(frame);
    }

    private static string MethodOf(HttpContext context) => context.Request.Path.Value!.Split('/')[^1];

    private async Task ServeAsync(HttpContext context, Func<int, string, byte[], object> answer)
    {
        byte[] request = await ReadRequestAsync(context);
        object reply;
        lock (_gate)
        {
            reply = answer(Array.FindIndex(Endpoints, url => new Uri(url).Port == context.Connection.LocalPort), MethodOf(context), request);
        }

        context.Response.ContentType = "application/grpc";
        if (reply is IMessage message)
        {
            await WriteReplyAsync(context, message.ToByteArray());
            context.Response.AppendTrailer("grpc-status", "0");
        }
        else
        {
            (context.Response.Headers["grpc-status"], context.Response.Headers["grpc-message"]) = ("9", (string)reply);
        }
    }
}
