using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Veche.Server.Dashboard;

/// <summary>
/// The files of the dashboard under <c>/ui/</c>. They are for everybody and hold nothing of the cluster: what the page shows it asks of the JSON gateway, as
/// the user who is logged in.
/// </summary>
internal static class DashboardPage
{
    /// <summary>Files of the page are embedded under this name.</summary>
    private const string Folder = "ui/";

    private const string First = "index.html";

    /// <summary>The page runs what this member serves and nothing else, speaks to this member and nobody else, and is shown in no other page.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    /// <summary>By name. Looked for when the first browser comes: most members never see one.</summary>
    private static readonly Lazy<Dictionary<string, PageFile>> Files = new(static () => typeof(DashboardPage).Assembly.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Folder, StringComparison.Ordinal))
        .ToDictionary(static name => name[Folder.Length..], static name => new PageFile(name), StringComparer.Ordinal));

    public static void MapDashboard(this IEndpointRouteBuilder routes) =>
        routes.MapMethods("/ui/{name?}", [HttpMethods.Get, HttpMethods.Head], static context =>
        {
            string name = context.GetRouteValue("name") as string ?? First;
            if (name == First && !context.Request.Path.Value!.Contains(Folder, StringComparison.Ordinal))
            {
                // The names of the other files are meant from the directory.
                context.Response.Redirect(Folder);
                return Task.CompletedTask;
            }

            if (Files.Value.TryGetValue(name, out PageFile? file))
            {
                return file.AnswerAsync(context);
            }

            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        });

    /// <summary>One file, kept in the program and read when somebody asks.</summary>
    private sealed class PageFile(string resource)
    {
        private readonly string _type = Path.GetExtension(resource) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "text/plain; charset=utf-8",
        };

        private string? _tag;

        public async Task AnswerAsync(HttpContext context)
        {
            await using Stream content = typeof(DashboardPage).Assembly.GetManifestResourceStream(resource)!;
            if (_tag is null)
            {
                _tag = $"\"{Convert.ToHexStringLower(await SHA256.HashDataAsync(content, context.RequestAborted).ConfigureAwait(false))[..32]}\"";
                content.Position = 0;
            }

            IHeaderDictionary headers = context.Response.Headers;
            headers.ContentSecurityPolicy = Policy;
            headers.XContentTypeOptions = "nosniff";
            headers.XFrameOptions = "DENY";
            headers["Referrer-Policy"] = "no-referrer";
            headers["Cross-Origin-Resource-Policy"] = "same-origin";

            // Asked for anew each time, and sent only when another version of the member answers.
            headers.CacheControl = "no-cache";
            headers.ETag = _tag;
            if (context.Request.Headers.IfNoneMatch == _tag)
            {
                context.Response.StatusCode = StatusCodes.Status304NotModified;
                return;
            }

            context.Response.ContentType = _type;
            context.Response.ContentLength = content.Length;
            if (HttpMethods.IsGet(context.Request.Method))
            {
                await content.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
            }
        }
    }
}
