using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Veche.Server.Membership;

namespace Veche.Server.Http;

/// <summary>What is served over plain HTTP beside gRPC.</summary>
internal static class HttpEndpoints
{
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void MapHttpEndpoints(this IEndpointRouteBuilder routes, MemberContext member, ClusterVersion versions, Probes probes, ServerMetrics metrics)
    {
        routes.MapGet("/version", context => VersionAsync(context, versions));
        routes.MapGet("/health", context => HealthAsync(context, member, probes));
        probes.Map(routes);
        routes.MapGet("/metrics", context => metrics.WriteAsync(context));
    }

    private static async Task VersionAsync(HttpContext context, ClusterVersion versions)
    {
        string cluster = await versions.FindAsync(context.RequestAborted).ConfigureAwait(false);
        context.Response.ContentType = "application/json";
        string storage = Version.Parse(versions.Own) >= new Version(3, 6) ? $",\"storage\":\"{EtcdVersion.Storage}\"" : string.Empty;
        string json = $$"""{"etcdserver":"{{versions.Own}}","etcdcluster":"{{cluster}}"{{storage}}}""";
        await context.Response.WriteWholeAsync(json, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Body, status and type are etcd's to the letter: scripts compare them.</summary>
    private static async Task HealthAsync(HttpContext context, MemberContext member, Probes probes)
    {
        string? reason = member.Health.WhyFails(HealthCheck.SerializableHealth) ?? WhichAlarm(context, member);
        if (context.Request.Query["serializable"] != "true")
        {
            reason ??= member.Health.WhyFails(HealthCheck.Health)
                ?? (await probes.ReadConfirmedAsync(context.RequestAborted).ConfigureAwait(false))?.Insert(0, "RANGE ERROR:")
                ?? (context.Request.Query["exclude"].Contains("STANDBY") ? null : member.Health.WhyFails(HealthCheck.Following));
        }

        (reason is null ? member.Meters.HealthSuccess : member.Meters.HealthFailures).Inc();
        context.Response.ContentType = "text/plain; charset=utf-8";
        if (reason is not null)
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers.XContentTypeOptions = "nosniff";
            context.Response.Headers["X-Veche-Reason"] = string.Concat(reason.Select(static c => c is >= ' ' and <= '~' ? c : ' '));
        }

        await context.Response.WriteWholeAsync(HealthBody(reason), context.RequestAborted).ConfigureAwait(false);
    }

    private static string HealthBody(string? reason)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(body, Plain))
        {
            writer.WriteStartObject();
            writer.WriteString("health", reason is null ? "true" : "false");
            writer.WriteString("reason", reason ?? string.Empty);
            writer.WriteEndObject();
        }

        return Encoding.UTF8.GetString(body.WrittenSpan) + (reason is null ? string.Empty : "\n");
    }

    private static string? WhichAlarm(HttpContext context, MemberContext member)
    {
        foreach (Api.AlarmMember alarm in member.Store.Alarms)
        {
            string name = alarm.Alarm.ToString().ToUpperInvariant();
            bool isOfAnother = alarm.Alarm == Api.AlarmType.Corrupt
                && alarm.MemberID != member.Identity.Self.Value
                && member.Store.IsQuarantined(alarm.MemberID);
            if (!isOfAnother && !context.Request.Query["exclude"].Contains(name))
            {
                return "ALARM " + name;
            }
        }

        return null;
    }
}
