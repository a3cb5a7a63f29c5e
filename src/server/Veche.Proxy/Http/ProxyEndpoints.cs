using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;
using Veche.Proxy.Watching;

namespace Veche.Proxy.Http;

/// <summary>
/// Health and metrics: <c>/health</c> and <c>/metrics</c> are about the cluster, <c>/proxy/health</c> and <c>/proxy/metrics</c> about the proxy.
/// </summary>
internal sealed class ProxyEndpoints(MemberPool members, WatchHub watches, ProxyMeters meters, TimeProvider time)
{
    private static readonly TimeSpan ReadTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(3);

    public static bool IsServed(PathString path) => path.Value is "/health" or "/metrics" or "/proxy/health" or "/proxy/metrics";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/health", async context =>
        {
            string? reason = await WhyNotReadAsync(context.RequestAborted).ConfigureAwait(false);
            await TellAsync(context, reason).ConfigureAwait(false);
        });
        routes.MapGet("/proxy/health", async context =>
        {
            string? reason = await WhyNotReadAsync(context.RequestAborted).ConfigureAwait(false)
                ?? await WhyNotWatchAsync(context.RequestAborted).ConfigureAwait(false);
            await TellAsync(context, reason).ConfigureAwait(false);
        });
        routes.MapGet("/metrics", PassMetricsAsync);
        routes.MapGet("/proxy/metrics", context =>
        {
            context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            return meters.WriteAsync(context.Response.Body, context.RequestAborted);
        });
    }

    private static Task TellAsync(HttpContext context, string? reason)
    {
        context.Response.StatusCode = reason is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(
            $$"""{"health":"{{(reason is null ? "true" : "false")}}","reason":"{{JsonEncodedText.Encode(reason ?? string.Empty)}}"}""");
    }

    private async Task<string?> WhyNotReadAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ReadTime, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var request = new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") };
            await members.CallAsync(invoker => new KV.KVClient(invoker).RangeAsync(request, cancellationToken: ended.Token)).ConfigureAwait(false);
            return null;
        }
        catch (RpcException exception)
        {
            // Whoever is told that he may not read has been answered by a cluster that works.
            return exception.StatusCode == StatusCode.PermissionDenied || exception.Status.Detail == "etcdserver: user name is empty"
                ? null
                : "GET ERROR:" + (timeout.IsCancellationRequested ? "context deadline exceeded" : exception.Status.Detail);
        }
    }

    private async Task<string?> WhyNotWatchAsync(CancellationToken cancellationToken)
    {
        var stream = new ClientStream();
        watches.Create(
            stream, new Caller(string.Empty, [], RequiresLeader: false), new WatchCreateRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") });
        try
        {
            await stream.Answered.Task.WaitAsync(WatchTime, time, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (TimeoutException)
        {
            return "WATCH TIMEOUT";
        }
        finally
        {
            watches.Close(stream);
        }
    }

    private async Task PassMetricsAsync(HttpContext context)
    {
        Members.MemberLink member = members.Current;
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(member.Address.Url, "/metrics"))
        {
            Version = HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        try
        {
            using HttpResponseMessage response = await member.Http.SendAsync(request, context.RequestAborted).ConfigureAwait(false);
            context.Response.StatusCode = (int)response.StatusCode;
            context.Response.ContentType = "text/plain; version=0.0.4";
            await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException)
        {
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            await context.Response.WriteAsync($"{member.Address.Text} does not answer: {exception.Message}\n").ConfigureAwait(false);
        }
    }
}
