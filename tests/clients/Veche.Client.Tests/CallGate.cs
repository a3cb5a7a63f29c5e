using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Tests;

/// <summary>Stands between a client and a real member, and holds the calls that a test names. All others pass.</summary>
internal sealed class CallGate() : DelegatingHandler(new SocketsHttpHandler())
{
    private readonly ConcurrentDictionary<string, ConcurrentQueue<HeldCall>> _holds = new();

    /// <summary>Holds the next call of a method, such as "Txn", that no earlier hold takes.</summary>
    public HeldCall Hold(string method)
    {
        var call = new HeldCall(request => base.SendAsync(request, CancellationToken.None));
        _holds.GetOrAdd(method, static _ => []).Enqueue(call);
        return call;
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _holds.TryGetValue(request.RequestUri!.Segments[^1], out ConcurrentQueue<HeldCall>? holds) && holds.TryDequeue(out HeldCall? call)
            ? call.HoldAsync(request, cancellationToken)
            : base.SendAsync(request, cancellationToken);
}

/// <summary>A call that the member executes, and the client gets an answer to, only on command. Each command first waits for the call.</summary>
internal sealed class HeldCall(Func<HttpRequestMessage, Task<HttpResponseMessage>> send)
{
    private const int FrameHeaderBytes = 5;

    private readonly TaskCompletionSource<HttpRequestMessage> _request = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<HttpResponseMessage> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Pipe _body = new();
    private byte[] _firstFrame = [];
    private CancellationToken _cancelled;
    private Task<HttpResponseMessage>? _response;

    public Task Arrived => _request.Task;

    public bool IsCancelled => _cancelled.IsCancellationRequested;

    /// <summary>Of a watch that has arrived.</summary>
    public long StartRevision => WatchRequest.Parser.ParseFrom(_firstFrame.AsSpan(FrameHeaderBytes)).CreateRequest.StartRevision;

    /// <summary>Shows, without waiting for a time, that the client makes this call and has not finished something else.</summary>
    public async Task ArrivesBeforeAsync(Task other) => Assert.True(await Task.WhenAny(other, Arrived) != other, "The client finished without this call.");

    /// <summary>The member executes the call, also one that has failed for the client.</summary>
    public async Task<HttpResponseMessage> ExecuteAsync()
    {
        HttpRequestMessage request = await _request.Task;
        return await (_response ??= send(request));
    }

    public async Task AnswerAsync() => _answer.SetResult(await ExecuteAsync());

    public async Task FailAsync(StatusCode code = StatusCode.Unavailable)
    {
        await Arrived;
        _answer.SetResult(new HttpResponseMessage
        {
            Version = HttpVersion.Version20,
            Headers = { { "grpc-status", $"{(int)code}" } },
            Content = new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } },
        });
    }

    public async Task<HttpResponseMessage> HoldAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // The request is copied, so that it outlives the client's call.
        _cancelled = cancellationToken;
        _ = CopyAsync(request.Content!);
        ReadResult read = await _body.Reader.ReadAtLeastAsync(FrameHeaderBytes, cancellationToken);
        int length = FrameHeaderBytes + BinaryPrimitives.ReadInt32BigEndian(read.Buffer.Slice(1, 4).ToArray());
        _body.Reader.AdvanceTo(read.Buffer.Start);
        read = await _body.Reader.ReadAtLeastAsync(length, cancellationToken);
        _firstFrame = read.Buffer.Slice(0, length).ToArray();
        _body.Reader.AdvanceTo(read.Buffer.Start);

        var copy = new HttpRequestMessage(request.Method, request.RequestUri)
        {
            Version = request.Version,
            VersionPolicy = request.VersionPolicy,
            Content = new PipeContent(_body.Reader) { Headers = { ContentType = request.Content!.Headers.ContentType } },
        };
        foreach ((string name, IEnumerable<string> values) in request.Headers)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        // The channel keeps there which address to connect to.
        foreach ((string name, object? value) in request.Options)
        {
            copy.Options.Set(new HttpRequestOptionsKey<object?>(name), value);
        }

        _request.SetResult(copy);
        return await _answer.Task.WaitAsync(cancellationToken);
    }

    private async Task CopyAsync(HttpContent content)
    {
        await Task.WhenAny(content.CopyToAsync(_body.Writer.AsStream()));
        await _body.Writer.CompleteAsync();
    }

    private sealed class PipeContent(PipeReader body) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            ReadResult read;
            do
            {
                read = await body.ReadAsync();
                await stream.WriteAsync(read.Buffer.ToArray());
                await stream.FlushAsync();
                body.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
