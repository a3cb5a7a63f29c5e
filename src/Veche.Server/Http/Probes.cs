using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Veche.Server.Membership;
using Veche.Server.Reads;
using Veche.Server.Standby;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Server.Http;

/// <summary>
/// <c>/livez</c> and <c>/readyz</c>, with etcd's checks and answers: together or one by one (<c>/readyz/NAME</c>), some left out (<c>?exclude=NAME</c>),
/// each told (<c>?verbose</c>).
/// </summary>
internal static class Probes
{
    private delegate Task<string?> Check(MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, CancellationToken cancellationToken);

    private static readonly (string Name, Check Run)[] Live = [("serializable_read", ReadHereAsync)];

    private static readonly (string Name, Check Run)[] Ready =
    [
        ("data_corruption", static (member, _, _, _) => Task.FromResult(WhatIsDamaged(member))),
        ("serializable_read", ServesKeysAsync),
        ("linearizable_read", ReadConfirmedAsync),
        ("non_learner", static (_, directory, _, _) => Task.FromResult(directory.IsLearner ? "not supported for learner" : null)),
    ];

    /// <summary>Part of <c>linearizable_read</c>, and not in the list of all: etcd has no such check.</summary>
    private static readonly (string Name, Check Run) Progress =
        ("progress", static (member, _, _, _) => Task.FromResult(LeaderCondition.WhyNoProgress(member)));

    /// <summary>Not in the list of all, because a standby is ready. For a load balancer in front of two sites.</summary>
    private static readonly (string Name, Check Run) Primary = ("primary", IsPrimaryAsync);

    public static void MapProbes(this IEndpointRouteBuilder routes, MemberContext member, MemberDirectory directory, ReadConfirmation confirmation)
    {
        Map(routes, "livez", Live, member, directory, confirmation);
        Map(routes, "readyz", Ready, member, directory, confirmation);
        foreach ((string Name, Check Run) check in (ReadOnlySpan<(string, Check)>)[Progress, Primary])
        {
            routes.MapGet($"/readyz/{check.Name}", context => AnswerAsync(context, member, directory, confirmation, "readyz", [check]));
        }
    }

    private static void Map(
        IEndpointRouteBuilder routes,
        string type,
        (string Name, Check Run)[] checks,
        MemberContext member,
        MemberDirectory directory,
        ReadConfirmation confirmation)
    {
        routes.MapGet("/" + type, context =>
            AnswerAsync(context, member, directory, confirmation, type, [.. checks.Where(check => !context.Request.Query["exclude"].Contains(check.Name))]));
        foreach ((string Name, Check Run) check in checks)
        {
            routes.MapGet($"/{type}/{check.Name}", context => AnswerAsync(context, member, directory, confirmation, type, [check]));
        }
    }

    private static async Task AnswerAsync(
        HttpContext context, MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, string type, (string Name, Check Run)[] checks)
    {
        var text = new StringBuilder();
        bool passed = true;
        foreach ((string name, Check run) in checks)
        {
            string? reason = await run(member, directory, confirmation, context.RequestAborted).ConfigureAwait(false);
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

    private static string? WhatIsDamaged(MemberContext member) =>
        member.Guard.Reason is { } reason ? $"alarm activated: CORRUPT (in quarantine: {reason})"
        : member.Store.IsCorrupt ? "alarm activated: CORRUPT"
        : member.Host.Status.IsRecovering ? "the log was damaged and is being copied from the other members"
        : null;

    private static async Task<string?> IsPrimaryAsync(
        MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, CancellationToken cancellationToken) =>
        member.IsWitness ? "a witness serves no clients"
        : await ReadConfirmedAsync(member, directory, confirmation, cancellationToken).ConfigureAwait(false)
            ?? (member.Standby.IsPrimary ? null : $"the cluster's role is {member.Standby.Status().RoleName()}");

    private static Task<string?> ServesKeysAsync(
        MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, CancellationToken cancellationToken) =>
        member.Standby.WhyNoKeys is { } hidden ? Task.FromResult<string?>(hidden.Message) : ReadHereAsync(member, directory, confirmation, cancellationToken);

    private static Task<string?> ReadHereAsync(
        MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, CancellationToken cancellationToken)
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

    /// <summary>A leader whose disk makes no progress still confirms reads: heartbeats wait for no disk.</summary>
    private static async Task<string?> ReadConfirmedAsync(
        MemberContext member, MemberDirectory directory, ReadConfirmation confirmation, CancellationToken cancellationToken)
    {
        if (!member.Host.Status.Leader.IsNone && LeaderCondition.WhyNoProgress(member) is { } condition)
        {
            return condition;
        }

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
}
