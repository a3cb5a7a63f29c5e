using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Tests.Archiving;

/// <summary>STS, and an S3 bucket with Object Lock, on loopback. A session's access key is the name of its role.</summary>
internal sealed class AwsMock : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly ConcurrentDictionary<string, byte[]> _objects = [];

    private AwsMock()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(context => HttpMethods.IsPost(context.Request.Method) ? AssumeAsync(context) : StoreAsync(context));
    }

    public string Url => _server.Urls.Single();

    /// <summary>The accepted requests, such as "AssumeRole a by user" and "PUT by a".</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Of the sessions that STS gives out.</summary>
    public TimeSpan SessionLifetime { get; set; } = TimeSpan.FromDays(1);

    public bool IsLocked { get; set; } = true;

    public static async Task<AwsMock> StartAsync()
    {
        var mock = new AwsMock();
        await mock._server.StartAsync();
        return mock;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static string SignerOf(HttpRequest request) => request.Headers.Authorization.ToString().Split("Credential=")[^1].Split('/')[0];

    private static Task RefuseAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        string error = $"<Error><Code>AccessDenied</Code><Message>{message}</Message></Error>";
        return context.Response.WriteAsync(HttpMethods.IsPost(context.Request.Method) ? $"<ErrorResponse>{error}</ErrorResponse>" : error);
    }

    private async Task AssumeAsync(HttpContext context)
    {
        IFormCollection form = await context.Request.ReadFormAsync();
        (string action, string role) = (form["Action"].ToString(), form["RoleArn"].ToString().Split('/')[^1]);
        if (role == "forbidden")
        {
            await RefuseAsync(context, 403, "not authorized to assume the role");
            return;
        }

        Requests.Enqueue($"{action} {role} by {form["WebIdentityToken"]}{SignerOf(context.Request)}");
        await context.Response.WriteAsync(
            $"<{action}Response><{action}Result><Credentials><AccessKeyId>{role}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>"
            + $"<SessionToken>session</SessionToken><Expiration>{DateTime.UtcNow + SessionLifetime:O}</Expiration></Credentials>"
            + $"</{action}Result></{action}Response>");
    }

    /// <summary>In pages of two.</summary>
    private string List(IQueryCollection query)
    {
        string prefix = query["prefix"].ToString(), after = (string?)query["continuation-token"] ?? query["start-after"].ToString();
        bool wantsFolders = query.ContainsKey("delimiter");
        string[] names = [.. _objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => wantsFolders ? key[..(key.IndexOf('/', prefix.Length) + 1)] : key)
            .Where(name => string.CompareOrdinal(name, after) > 0).Distinct().Order(StringComparer.Ordinal)];
        IEnumerable<string> page = names.Take(2)
            .Select(name => wantsFolders ? $"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>" : $"<Contents><Key>{name}</Key></Contents>");
        string more = names.Length > 2 ? $"<IsTruncated>true</IsTruncated><NextContinuationToken>{names[1]}</NextContinuationToken>" : "";
        return $"<ListBucketResult>{more}{string.Concat(page)}</ListBucketResult>";
    }

    [SuppressMessage("Security", "CA5351", Justification = "The protocol's checksum.")]
    private async Task StoreAsync(HttpContext context)
    {
        using var content = new MemoryStream();
        await context.Request.Body.CopyToAsync(content);
        string key = context.Request.Path.Value!["/bucket".Length..].TrimStart('/');
        if (HttpMethods.IsGet(context.Request.Method))
        {
            await (key.Length == 0 ? context.Response.WriteAsync(List(context.Request.Query))
                : _objects.TryGetValue(key, out byte[]? found) ? context.Response.Body.WriteAsync(found).AsTask()
                : RefuseAsync(context, 404, "no such key"));
        }
        else if (HttpMethods.IsDelete(context.Request.Method) && !IsLocked)
        {
            _objects.TryRemove(key, out _);
        }
        else if (HttpMethods.IsDelete(context.Request.Method))
        {
            await RefuseAsync(context, 403, "Access Denied because object protected by object lock.");
        }
        else if (context.Request.Headers.ContentMD5 != Convert.ToBase64String(MD5.HashData(content.ToArray())))
        {
            await RefuseAsync(context, 400, "Content-MD5 is required for Put Object requests with Object Lock parameters");
        }
        else
        {
            _objects[key] = content.ToArray();
            Requests.Enqueue($"{context.Request.Method} by {SignerOf(context.Request)}");
        }
    }
}
