using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Proxy.Cutover;
using Veche.Proxy.Members;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>Three members without sockets. When a method that answers a request has completed, the gateway has done all that it can with the answer.</summary>
internal sealed class ScriptedUpstream : HttpMessageHandler
{
    private readonly List<Exchange> _requests = [];

    public IReadOnlyList<Exchange> Requests
    {
        get
        {
            lock (_requests)
            {
                return [.. _requests];
            }
        }
    }

    /// <summary>The ports of its members are 1, 2 and 3.</summary>
    public Upstream CreateUpstream() => new(
        [.. Enumerable.Range(1, 3).Select(static port => MemberAddress.Parse($"http://127.0.0.1:{port}", false))],
        new HttpMessageInvoker(this),
        [],
        new CutoverLog(NullLogger.Instance));

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var exchange = new Exchange(request, cancellationToken);
        lock (_requests)
        {
            _requests.Add(exchange);
        }

        return await exchange.Response.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Answers on the thread pool, where no synchronization context keeps the gateway's continuations from running inline.</summary>
    internal sealed class Exchange(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        private readonly Pipe _body = new(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));

        public HttpRequestMessage Request => request;

        public bool IsCancelled => cancellationToken.IsCancellationRequested;

        public TaskCompletionSource<HttpResponseMessage> Response { get; } = new();

        public Task SendHeadersAsync() =>
            Task.Run(() => Response.TrySetResult(new HttpResponseMessage { Content = new StreamContent(_body.Reader.AsStream()) }));

        public Task SendAsync(string text) => Task.Run(async () => await _body.Writer.WriteAsync(System.Text.Encoding.UTF8.GetBytes(text)));

        public Task EndAsync() => Task.Run(() => _body.Writer.Complete());

        public async Task AnswerAsync(string text)
        {
            await SendAsync(text);
            await EndAsync();
            await SendHeadersAsync();
        }

        public Task FailAsync(HttpRequestError error) => Task.Run(() => Response.SetException(new HttpRequestException(error)));
    }
}
