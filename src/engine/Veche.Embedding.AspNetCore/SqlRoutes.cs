using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Veche.Embedding.AspNetCore;

/// <summary>The routes behind <c>veche sql</c>.</summary>
internal static class SqlRoutes
{
    public static async Task RunAsync(HttpContext http, ISqlDatabase database, bool writes)
    {
        using var script = new MemoryStream();
        byte[] buffer = new byte[64 << 10];
        while (await http.Request.Body.ReadAsync(buffer, http.RequestAborted).ConfigureAwait(false) is > 0 and int count)
        {
            script.Write(script.Length + count <= ISqlDatabase.MaxScriptBytes
                ? buffer.AsSpan(0, count)
                : throw new ArgumentException($"A script may have at most {ISqlDatabase.MaxScriptBytes >> 20} MiB. Split it."));
        }

        // An endless query must not hold up the application's shutdown.
        CancellationToken stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        http.Response.ContentType = "application/x-ndjson";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        try
        {
            await database.RunAsync(script.ToArray(), writes, http.Response.Body, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // Perhaps after the commit, so no status would be true.
            http.Abort();
        }
    }
}
