using System.Text.RegularExpressions;
using Grpc.Core;
using Veche.Api;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>One watch at one member. Every failure is an <see cref="RpcException"/>, also one that the server sends as a cancel reason.</summary>
internal sealed partial class WatchCall(Endpoint member, CallOptions call, Login login, VecheClientOptions options) : IDisposable
{
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _stream = new Watch.WatchClient(member.Invoker).Watch(call);
    private bool? _mayRequestProgress;

    public Endpoint Member => member;

    public CallOptions Call => call;

    /// <summary>Older versions of etcd may answer a progress request ahead of undelivered events (etcd-io/etcd 15220 and 17507).</summary>
    public static bool OrdersProgress(string version) =>
        Version.TryParse(version.Split('-', '+')[0], out Version? parsed)
        && (parsed >= new Version(3, 5, 13) || (parsed >= new Version(3, 4, 31) && parsed.Minor == 4));

    /// <returns>The response that says that the watch is created.</returns>
    public async Task<WatchResponse> CreateAsync(WatchCreateRequest request, CancellationToken cancellationToken)
    {
        await _stream.RequestStream.SendAsync(new WatchRequest { CreateRequest = request }, cancellationToken).ConfigureAwait(false);
        return await ReadAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the next response, and requests progress after each idle interval. A server that cannot answer yet ignores the request.</summary>
    public async Task<WatchResponse> NextAsync(TimeSpan progressInterval, CancellationToken cancellationToken)
    {
        Task<WatchResponse> next = ReadAsync(cancellationToken);
        while (!next.IsCompleted && _mayRequestProgress != false)
        {
            await ((Task)next).WaitAsync(progressInterval, options.TimeProvider, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!next.IsCompleted)
            {
                await RequestProgressAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        return await next.ConfigureAwait(false);
    }

    public void Dispose() => _stream.Dispose();

    /// <summary>etcd formats a refusal as Go prints a gRPC error.</summary>
    [GeneratedRegex("^rpc error: code = ([A-Za-z]+) desc = (.*)$", RegexOptions.Singleline)]
    private static partial Regex GoError();

    private static Status StatusOf(string cancelReason) =>
        GoError().Match(cancelReason) is { Success: true } error && Enum.TryParse(error.Groups[1].Value, out StatusCode code)
            ? new Status(code, error.Groups[2].Value)
            : new Status(StatusCode.FailedPrecondition, cancelReason);

    private async Task<WatchResponse> ReadAsync(CancellationToken cancellationToken)
    {
        if (!await _stream.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the stream ended"));
        }

        WatchResponse response = _stream.ResponseStream.Current;
        return response is { Canceled: true, CompactRevision: 0 } ? throw new RpcException(StatusOf(response.CancelReason)) : response;
    }

    private async Task<string> VersionAsync(CancellationToken cancellationToken)
    {
        Metadata headers = [];
        await login.AddTokenAsync(headers, cancellationToken).ConfigureAwait(false);
        try
        {
            return (await new Maintenance.MaintenanceClient(member.Invoker)
                .StatusAsync(new StatusRequest(), headers, DateTime.UtcNow + options.AttemptTimeout, cancellationToken).ConfigureAwait(false)).Version;
        }
        catch (RpcException exception) when (login.MayCure(exception))
        {
            login.Forget(headers);
            throw;
        }
    }

    private async Task RequestProgressAsync(CancellationToken cancellationToken)
    {
        try
        {
            _mayRequestProgress ??= OrdersProgress(await VersionAsync(cancellationToken).ConfigureAwait(false));
            if (_mayRequestProgress == true)
            {
                await _stream.RequestStream.SendAsync(new WatchRequest { ProgressRequest = new() }, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (RpcException exception)
        {
            // The server's own notifications remain, and the pending read reports a broken stream.
            _mayRequestProgress = CallFailure.HasNoAnswer(exception) || login.MayCure(exception) ? _mayRequestProgress : false;
        }
    }
}
