using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding;
using Veche.Embedding.AspNetCore;
using Veche.Replica;

namespace Microsoft.AspNetCore.Builder;

/// <summary>The routes that operate an embedded cluster.</summary>
public static class ReplicaRoutes
{
    /// <summary>
    /// Maps <c>status</c>, <c>members</c>, <c>backup</c>, <c>snapshot</c>, <c>activation</c> and <c>stuck</c> below a prefix, and for a database <c>sql</c>.
    /// </summary>
    /// <param name="routes">The application.</param>
    /// <param name="prefix">The route prefix, such as <c>/replica</c>.</param>
    /// <param name="policy">The name of the authorization policy that every request must pass. <c>AllowAnonymous</c> does not lift it.</param>
    /// <param name="name">The name passed to <see cref="ReplicaServices.AddKeyedReplica"/>; null for the default replica.</param>
    /// <typeparam name="TStateMachine">The replicated state machine.</typeparam>
    /// <exception cref="InvalidOperationException">The policy or the replica is not registered.</exception>
    public static IEndpointConventionBuilder MapReplica<TStateMachine>(this IEndpointRouteBuilder routes, string prefix, string policy, string? name = null)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(routes);
        ArgumentNullException.ThrowIfNull(prefix);
        var guard = new RouteGuard(routes.ServiceProvider, policy);
        ReplicaService<TStateMachine> replica = routes.ServiceProvider.GetKeyedService<ReplicaService<TStateMachine>>(name ?? string.Empty)
            ?? throw new InvalidOperationException($"There is no such replica of {typeof(TStateMachine).Name}. Call AddReplica, or pass AddKeyedReplica's name.");

        // No POST: a page of another site could send one with an operator's cookie.
        RouteGroupBuilder group = routes.MapGroup(prefix);
        group.MapGet("/status", guard.Around(http => WriteStatusAsync(http, replica)));
        group.MapGet("/members", guard.Around(http => WriteAsync(http, Views.Members(replica.Host, replica.KnownAddressOf))));
        group.MapPut("/members/{id}", guard.Around(http => AddMemberAsync(http, replica)));
        group.MapDelete("/members/{id}", guard.Around(http => replica.RemoveMemberAsync(Number<ulong>(http, "id"), http.RequestAborted)));
        group.MapGet("/backup", guard.Around(async http =>
        {
            http.Response.ContentType = "application/octet-stream";
            await replica.ExportAsync(http.Response.Body, http.RequestAborted).ConfigureAwait(false);
        }));
        group.MapPut("/snapshot", guard.Around(async http =>
            await WriteAsync(http, new JsonObject { ["index"] = await replica.SnapshotAsync(http.RequestAborted).ConfigureAwait(false) }).ConfigureAwait(false)));
        group.MapPut("/activation", guard.Around(http => replica.ActivateAsync(http.RequestAborted)));
        group.MapGet("/stuck", guard.Around(http => replica.Stuck is { } stuck ? WriteAsync(http, Views.Stuck(stuck)) : Task.CompletedTask));
        group.MapDelete("/stuck/{index}", guard.Around(http => replica.SkipAsync(Number<long>(http, "index"), http.RequestAborted)));
        if (replica.StateMachine is ISqlDatabase database)
        {
            // A proxy may repeat a PUT, but not a PATCH.
            group.MapPut("/sql", guard.Around(http => SqlRoutes.RunAsync(http, database, writes: false)));
            group.MapPatch("/sql", guard.Around(http => SqlRoutes.RunAsync(http, database, writes: true)));
        }

        return group;
    }

    private static async Task WriteStatusAsync<TStateMachine>(HttpContext http, ReplicaService<TStateMachine> replica)
        where TStateMachine : class, IStateMachine
    {
        bool? hasQuorum = http.Request.Query.ContainsKey("confirm")
            ? await replica.TryCatchUpAsync().WaitAsync(http.RequestAborted).ConfigureAwait(false)
            : null;
        await WriteAsync(http, Views.Status(replica.Host, replica, replica.StateMachine as ISqlDatabase, hasQuorum)).ConfigureAwait(false);
    }

    private static Task AddMemberAsync<TStateMachine>(HttpContext http, ReplicaService<TStateMachine> replica)
        where TStateMachine : class, IStateMachine
    {
        // A misspelled "replaces" would otherwise make the cluster one member larger.
        if (http.Request.Query["address"] is not [{ } address] || http.Request.Query.Keys.Any(static key => key is not ("address" or "replaces")))
        {
            throw new ArgumentException("Pass address=HOST:PORT, and at most replaces=ID beside it.");
        }

        return http.Request.Query.ContainsKey("replaces")
            ? replica.ReplaceMemberAsync(Number<ulong>(http, "replaces"), Number<ulong>(http, "id"), address, http.RequestAborted)
            : replica.AddMemberAsync(Number<ulong>(http, "id"), address, http.RequestAborted);
    }

    private static T Number<T>(HttpContext http, string name)
        where T : struct, System.Numerics.INumber<T> =>
        T.TryParse(http.GetRouteValue(name) as string ?? $"{http.Request.Query[name]}", NumberStyles.None, CultureInfo.InvariantCulture, out T number) && number > T.Zero
            ? number
            : throw new ArgumentException($"'{name}' must be a decimal number above 0.");

    private static Task WriteAsync(HttpContext http, JsonNode json) => RouteGuard.WriteAsync(http, json, "application/json");
}
