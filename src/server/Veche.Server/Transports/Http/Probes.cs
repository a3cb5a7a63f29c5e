using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Veche.Server.Membership;
using Veche.Server.Reads;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Server.Http;

/// <summary>
/// <c>/livez</c> and <c>/readyz</c>, with etcd's checks and answers: together or one by one (<c>/readyz/NAME</c>), some left out (<c>?exclude=NAME</c>),
/// each told (<c>?verbose</c>).
/// </summary>
internal sealed class Probes(MemberContext member, ReadConfirmation confirmation)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        Map(routes, "livez", new Probe("serializable_read", new HealthCheck(), ReadHereAsync));
        Map(
            routes,
            "readyz",
            new("data_corruption", HealthCheck.DataCorruption),
            new("serializable_read", HealthCheck.SerializableRead, ReadHereAsync),
            new("linearizable_read", HealthCheck.LinearizableRead, ReadConfirmedAsync),
            new("non_learner", HealthCheck.NonLearner),
            new("progress", HealthCheck.Progress, IsOfEtcd: false),
            new("primary", HealthCheck.Primary, ReadConfirmedAsync, IsOfEtcd: false));
    }

    /// <summary>Why a linearizable read fails; null when it succeeds.</summary>
    public async Task<string?> ReadConfirmedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (RpcException exception)
        {
            return exception.Status.Detail;
        }
    }

    private void Map(IEndpointRouteBuilder routes, string type, params Probe[] probes)
    {
        routes.MapGet("/" + type, context =>
            AnswerAsync(context, type, probes.Where(probe => probe.IsOfEtcd && !context.Request.Query["exclude"].Contains(probe.Name))));
        Array.ForEach(probes, probe => routes.MapGet($"/{type}/{probe.Name}", context => AnswerAsync(context, type, [probe])));
    }

    private async Task AnswerAsync(HttpContext context, string type, IEnumerable<Probe> probes)
    {
        var text = new StringBuilder();
        bool passed = true;
        foreach ((string name, HealthCheck check, Func<CancellationToken, Task<string?>>? read, _) in probes)
        {
            // The read may bring news, such as a demotion.
            string? reason = member.Health.WhyFails(check)
                ?? (read is null ? null : await read(context.RequestAborted).ConfigureAwait(false) ?? member.Health.WhyFails(check));
            member.Meters.Checked(type, name, reason is null);
            passed &= reason is null;
            text.Append(reason is null ? $"[+]{name} ok\n" : $"[-]{name} failed: {reason}\n");
        }

        context.Response.StatusCode = passed ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await context.Response.WriteWholeAsync(
            !passed ? text.Append('\n').ToString()
            : context.Request.Query.ContainsKey("verbose") ? text.Append("ok\n").ToString()
            : "ok\n",
            context.RequestAborted).ConfigureAwait(false);
    }

    private Task<string?> ReadHereAsync(CancellationToken cancellationToken)
    {
        if (member.Guard.Reason is not null)
        {
            // Neither shown nor looked at; and a restart would only begin its replacement anew.
            return Task.FromResult<string?>(null);
        }

        try
        {
            member.Store.Range(
                new Api.RangeRequest { Key = Google.Protobuf.ByteString.CopyFrom(0), Serializable = true, Limit = 1 },
                new Api.Commands.Caller { IsMember = true });
            return Task.FromResult<string?>(null);
        }
        catch (StoreException exception) when (StandbyErrors.IsWrongCluster(exception.Error))
        {
            // The member is alive, and a restart would only begin its cluster's copy anew.
            return Task.FromResult<string?>(null);
        }
        catch (IOException exception)
        {
            return Task.FromResult<string?>(exception.Message);
        }
    }

    /// <summary>A probe that etcd does not have runs only when it is asked for by name.</summary>
    private sealed record Probe(string Name, HealthCheck Check, Func<CancellationToken, Task<string?>>? Read = null, bool IsOfEtcd = true);
}
