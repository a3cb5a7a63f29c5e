using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Veche.Remote;

/// <summary>Calls the routes for operators of one embedded member. Every failure is a <see cref="CommandFailedException"/>, and nothing is retried.</summary>
internal sealed class ReplicaRouteClient : IDisposable
{
    private const int MaxAnswerBytes = 1 << 20;

    private readonly HttpClient _http;

    /// <param name="url">The prefix of the routes.</param>
    /// <param name="settings">For TLS, and the time to connect.</param>
    /// <param name="headers">For the application's authorization.</param>
    public ReplicaRouteClient(Uri url, ConnectionSettings settings, IEnumerable<(string Name, string Value)> headers)
    {
        _http = new HttpClient(Channels.NewHandler(settings))
        {
            BaseAddress = new Uri(url.AbsoluteUri.TrimEnd('/') + '/'),
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MaxAnswerBytes,

            // On a connection that had gone stale, the outcome of a write would be unknown.
            DefaultRequestHeaders = { ConnectionClose = true },
        };
        if (!headers.All(header => _http.DefaultRequestHeaders.TryAddWithoutValidation(header.Name, header.Value)))
        {
            throw new CommandFailedException(ExitCode.Usage, "a header has an invalid name. Write it as 'Name: value'");
        }
    }

    public async Task<JsonElement> GetAsync(string route, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, route);
        using HttpResponseMessage response = await SendAsync(request, "application/json", cancellationToken).ConfigureAwait(false);
        return Parse(await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false), writes: false);
    }

    /// <summary>Yields the lines of the results as they come. It ends without an exception only after the line with the number of changes.</summary>
    public async IAsyncEnumerable<JsonElement> RunAsync(string script, bool writes, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(writes ? HttpMethod.Patch : HttpMethod.Put, "sql");
        request.Content = new StringContent(script, Encoding.UTF8, "application/sql");
        using HttpResponseMessage response = await SendAsync(request, "application/x-ndjson", cancellationToken).ConfigureAwait(false);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(CancellationToken.None).ConfigureAwait(false));
        for (bool hasEnded = false; !hasEnded;)
        {
            string? text;
            try
            {
                text = await lines.ReadLineAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is IOException or OperationCanceledException)
            {
                throw CutShort(writes, exception);
            }

            JsonElement line = Parse(text ?? throw CutShort(writes, cause: null), writes);
            hasEnded = line.ValueKind == JsonValueKind.Object && line.TryGetProperty("changes", out _);
            yield return TextIn(line, "error") is { } error ? throw new CommandFailedException(ExitCode.Refused, SafeText.Escape(error)) : line;
        }
    }

    public void Dispose() => _http.Dispose();

    private static string? TextIn(JsonElement json, string property) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(property, out JsonElement value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;

    private static JsonElement Parse(string text, bool writes)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            throw CutShort(writes, cause: null);
        }
    }

    private static CommandFailedException CutShort(bool writes, Exception? cause) => Lost(writes, cause switch
    {
        OperationCanceledException => "interrupted",
        null => "the answer ended early",
        _ => $"the connection failed: {cause.GetBaseException().Message.TrimEnd('.')}",
    });

    private static CommandFailedException Lost(bool writes, string reason) => writes
        ? new(ExitCode.OutcomeUnknown, $"{reason}. The script may or may not have been committed. Check before you repeat it")
        : new(ExitCode.Refused, $"{reason}. The result is incomplete");

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, string mediaType, CancellationToken cancellationToken)
    {
        bool writes = request.Method == HttpMethod.Patch;
        HttpCompletionOption completion = request.Method == HttpMethod.Get
            ? HttpCompletionOption.ResponseContentRead
            : HttpCompletionOption.ResponseHeadersRead;
        try
        {
            HttpResponseMessage response = await _http.SendAsync(request, completion, cancellationToken).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.OK && response.Content.Headers.ContentType?.MediaType == mediaType)
            {
                return response;
            }

            using (response)
            {
                throw await ExplainAsync(response, writes, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException { InnerException: TimeoutException } or HttpRequestException
        {
            HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError,
        })
        {
            throw new CommandFailedException(ExitCode.Unreachable, $"cannot connect to {_http.BaseAddress}: {exception.GetBaseException().Message}");
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            throw CutShort(writes, exception);
        }
    }

    private async Task<CommandFailedException> ExplainAsync(HttpResponseMessage response, bool writes, CancellationToken cancellationToken)
    {
        int status = (int)response.StatusCode;
        string? detail = null;
        if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
        {
            await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken).ConfigureAwait(false);
            detail = TextIn(Parse(await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false), writes), "detail");
            detail = detail is null ? null : SafeText.Escape(detail).TrimEnd('.');
        }

        // A proxy's error says nothing of what the member has done.
        return status switch
        {
            400 or 409 or 503 when detail is not null => new(ExitCode.Refused, detail + (writes ? ". Nothing was changed" : null)),
            401 or 403 => new(
                ExitCode.NotAllowed, $"the application's policy for operators has refused this (status {status}). Give --header or --cert what it asks for"),
            >= 300 and < 400 =>
                new(ExitCode.NotAllowed, $"{_http.BaseAddress} redirects (status {status}), as to a login page or to HTTPS. Check the URL and --header"),
            413 => new(ExitCode.Refused, "the script is too large for the application or its proxy. Split it"),
            >= 500 => Lost(writes, detail ?? $"the application or its proxy has answered with status {status}"),
            _ => new(ExitCode.Usage, $"{response.RequestMessage!.RequestUri} is no route of MapReplica (status {status}). Give the prefix that it has, such as "
                + "https://HOST/replica. Only a database has SQL, and a server takes --endpoints"),
        };
    }
}
