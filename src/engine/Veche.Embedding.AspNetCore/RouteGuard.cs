using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;

namespace Veche.Embedding.AspNetCore;

/// <summary>Authorizes each request, and turns the engine's errors into problem details. It depends on no middleware or metadata, so none can lift it.</summary>
internal sealed class RouteGuard
{
    private readonly AuthorizationPolicy _policy;

    public RouteGuard(IServiceProvider services, string policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(policy);
        _policy = services.GetService<IAuthorizationPolicyProvider>()?.GetPolicyAsync(policy).GetAwaiter().GetResult()
            ?? throw new InvalidOperationException(
                $"The routes of a replica give away and change all of its data, and there is no authorization policy '{policy}'. "
                + $"Add it with services.AddAuthorizationBuilder().AddPolicy(\"{policy}\", …).");
    }

    public static Task WriteAsync(HttpContext http, JsonNode json, string contentType)
    {
        http.Response.ContentType = contentType;
        return http.Response.WriteAsync(json.ToJsonString(), http.RequestAborted);
    }

    public RequestDelegate Around(RequestDelegate route) => async http =>
    {
        IPolicyEvaluator evaluator = http.RequestServices.GetRequiredService<IPolicyEvaluator>();
        AuthenticateResult caller = await evaluator.AuthenticateAsync(_policy, http).ConfigureAwait(false);
        PolicyAuthorizationResult verdict = await evaluator.AuthorizeAsync(_policy, caller, http, http).ConfigureAwait(false);
        if (!verdict.Succeeded)
        {
            await DenyAsync(http, verdict).ConfigureAwait(false);
            return;
        }

        try
        {
            http.Response.Headers.CacheControl = "no-store";
            await route(http).ConfigureAwait(false);
            if (http.Response.ContentType is null)
            {
                http.Response.StatusCode = StatusCodes.Status204NoContent;
            }
        }
        catch (Exception exception) when (!http.Response.HasStarted && StatusOf(exception) is { } status)
        {
            http.Response.StatusCode = status;
            await WriteAsync(http, new JsonObject { ["status"] = status, ["detail"] = exception.Message }, "application/problem+json").ConfigureAwait(false);
        }
    };

    private static int? StatusOf(Exception exception) => exception switch
    {
        ArgumentException => StatusCodes.Status400BadRequest,
        RefusedException { Reason: RefusalReason.ConfigurationInvalid or RefusalReason.NotActive } => StatusCodes.Status409Conflict,
        InvalidOperationException or NotSupportedException or CommandFailedException => StatusCodes.Status409Conflict,
        RefusedException => StatusCodes.Status503ServiceUnavailable,
        OutcomeUnknownException => StatusCodes.Status504GatewayTimeout,
        IOException => StatusCodes.Status500InternalServerError,
        _ => null,
    };

    /// <summary>A policy may go by the connection or a header alone. There is no scheme to challenge with then.</summary>
    private async Task DenyAsync(HttpContext http, PolicyAuthorizationResult verdict)
    {
        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        if (http.RequestServices.GetService<IAuthenticationSchemeProvider>() is { } schemes
            && (_policy.AuthenticationSchemes.Count > 0 || await schemes.GetDefaultChallengeSchemeAsync().ConfigureAwait(false) is not null))
        {
            await new AuthorizationMiddlewareResultHandler().HandleAsync(static _ => Task.CompletedTask, http, _policy, verdict).ConfigureAwait(false);
        }
    }
}
