using System.Diagnostics;
using Grpc.Core;
using Veche.Server.Accounts;
using Veche.Server.Services;

namespace Veche.Server.Http;

/// <summary>Counts calls and their messages, before anything may refuse them.</summary>
internal sealed class CallCounter(CallMetrics metrics, ClientAccounts accounts)
{
    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
        where TRequest : class
        where TResponse : class
    {
        CallMetrics.Method method = Begin(MethodType.Unary, context);
        long receivedBytes = method.Received(request), sentBytes = 0;
        TResponse? response = null;
        StatusCode code = StatusCode.Unknown;
        long begunAt = Stopwatch.GetTimestamp();
        try
        {
            response = await continuation(request, context).ConfigureAwait(false);
            code = context.Status.StatusCode;
            sentBytes = method.Sent(response, LargeAnswer.SentBytes(context));
            return response;
        }
        catch (RpcException exception)
        {
            code = exception.StatusCode;
            throw;
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            code = StatusCode.Cancelled;
            throw;
        }
        finally
        {
            method.End(code, begunAt);
            accounts.AddCall(context, request, response, new Traffic(1, receivedBytes, sentBytes, ClientAccounts.IsRefusal(code) ? 1 : 0));
        }
    }

    /// <summary>The request of a duplex stream is its reader.</summary>
    public Task StreamAsync(
        object request, IServerStreamWriter<object> responses, ServerCallContext context, Func<object, IServerStreamWriter<object>, Task> serve)
    {
        var requests = request as IAsyncStreamReader<object>;
        CallMetrics.Method method = Begin(requests is null ? MethodType.ServerStreaming : MethodType.DuplexStreaming, context);
        var account = new StreamAccount(accounts, context, requests is null ? request : null);
        if (requests is null)
        {
            account.Received(request, method.Received(request));
        }

        return CountedAsync(method, account, context, () =>
            serve(requests is null ? request : new Reader<object>(requests, method, account), new Writer<object>(responses, method, account)));
    }

    private CallMetrics.Method Begin(MethodType type, ServerCallContext context)
    {
        metrics.CountRequest(type != MethodType.Unary, context.RequestHeaders.GetValue("client-api-version"));
        return metrics.Begin(context.Method, type);
    }

    private static async Task CountedAsync(CallMetrics.Method method, StreamAccount account, ServerCallContext context, Func<Task> call)
    {
        StatusCode code = StatusCode.Unknown;
        var end = new End(method);

        // A call has ended when its client is gone, whatever still has to be tidied up: who scrapes next should find it.
        using CancellationTokenRegistration gone = context.CancellationToken.UnsafeRegister(static state => ((End)state!).With(StatusCode.Cancelled), end);
        try
        {
            await call().ConfigureAwait(false);
            code = context.Status.StatusCode;
        }
        catch (RpcException exception)
        {
            code = exception.StatusCode;
            throw;
        }
        finally
        {
            end.With(code);
            account.End(context.CancellationToken.IsCancellationRequested ? StatusCode.Cancelled : code);
        }
    }

    /// <summary>The end of one call, that is counted once.</summary>
    private sealed class End(CallMetrics.Method method)
    {
        private readonly long _begunAt = Stopwatch.GetTimestamp();
        private int _counted;

        public void With(StatusCode code)
        {
            if (Interlocked.Exchange(ref _counted, 1) == 0)
            {
                method.End(code, _begunAt);
            }
        }
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> inner, CallMetrics.Method method, StreamAccount account) : IAsyncStreamReader<T>
    {
        public T Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            bool more = await inner.MoveNext(cancellationToken).ConfigureAwait(false);
            if (more)
            {
                account.Received(inner.Current, method.Received(inner.Current));
            }

            return more;
        }
    }

    private sealed class Writer<T>(IServerStreamWriter<T> inner, CallMetrics.Method method, StreamAccount account) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task WriteAsync(T message)
        {
            account.Sent(message, method.Sent(message));
            return inner.WriteAsync(message);
        }

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            account.Sent(message, method.Sent(message));
            return inner.WriteAsync(message, cancellationToken);
        }
    }
}
