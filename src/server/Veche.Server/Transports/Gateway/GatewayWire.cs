using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Limits;
using Veche.Store;

namespace Veche.Server.Gateway;

/// <summary>Where the JSON of one call comes from and goes to: the bodies of an HTTP request and its response, or the messages of a WebSocket.</summary>
internal abstract class GatewayWire : IDisposable
{
    /// <summary>Each message has a spool of its own, because there are clients that take each chunk of a response for a message.</summary>
    private readonly Queue<Spool> _unsent = new();
    private readonly CallMemory _call;

    protected GatewayWire(HttpContext http, int maxBodyBytes, CancellationToken aborted)
    {
        (Http, Aborted) = (http, aborted);
        _call = http.Features.GetRequiredFeature<CallMemory>();
        _call.Flush = FlushAsync;
        Requests = new JsonMessages(_call.Body, maxBodyBytes);
    }

    public HttpContext Http { get; }

    public JsonMessages Requests { get; }

    /// <summary>Ends when the client is gone.</summary>
    public CancellationToken Aborted { get; }

    /// <summary>Spools the answer of a call, or one of the answers of a stream.</summary>
    public void Write(IMessage message, bool asResult, LateAnswer? late = null)
    {
        Spool text = BeginText();
        MessageToJson.Write(text, message, asResult, late);
        if (asResult)
        {
            EndResult(text);
        }

        text.EndWriting();
    }

    /// <summary>Spools why the call ends without an answer. In a call that is not a stream, it takes the place of an answer that is half made.</summary>
    public virtual void WriteError(Status status, bool inStream)
    {
        if (!inStream)
        {
            Dispose();
        }

        MessageToJson.WriteError(BeginText(), status, inStream);
    }

    /// <summary>The handler has ended. Sends what is left.</summary>
    public virtual Task EndAsync()
    {
        _call.EndWork();
        return FlushAsync(Aborted);
    }

    public void Dispose()
    {
        while (_unsent.TryDequeue(out Spool? text))
        {
            text.Dispose();
        }
    }

    /// <summary>The length of the only text that is spooled; null when there are more or fewer.</summary>
    protected long? OnlyLength => _unsent.Count == 1 ? _unsent.Peek().Length : null;

    /// <summary>Sends one message. After a cancellation it is called again with the rest.</summary>
    protected abstract Task SendAsync(Spool text, CancellationToken cancellationToken);

    protected virtual void EndResult(Spool text)
    {
        // Only some transports separate their messages.
    }

    private Spool BeginText()
    {
        var text = new Spool(_call.Connection);
        _unsent.Enqueue(text);
        return text;
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        while (_unsent.TryPeek(out Spool? text))
        {
            await SendAsync(text, cancellationToken).ConfigureAwait(false);
            _unsent.Dequeue().Dispose();
        }
    }
}
