using Microsoft.AspNetCore.Http;

namespace Veche.Proxy.Calls;

/// <summary>Bounds the number of calls in a proxy. A connection must leave as many to the others as it has itself. Thread-safe.</summary>
internal sealed class OpenCalls(long maxCalls)
{
    /// <summary>About what a small call takes on both sides.</summary>
    private const int CallBytes = 24 << 10;

    /// <summary>A connection always gets so many: enough for a watch, keep-alives and a request.</summary>
    private const int MinCalls = 4;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _byConnection = [];
    private int _calls;

    /// <summary>Middleware that gives calls a third of the heap.</summary>
    public static RequestDelegate Limit(RequestDelegate next)
    {
        var calls = new OpenCalls(ProxyBudget.OfProcess.CallBytes / CallBytes);
        return context => calls.InvokeAsync(context, next);
    }

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        string connection = context.Connection.Id;
        try
        {
            if (Add(connection, 1))
            {
                await next(context).ConfigureAwait(false);
            }
            else if (Forwarder.IsCall(context.Request))
            {
                Reply.Refuse(context, RelayMemory.TooManyRequests);
            }
            else
            {
                context.Response.StatusCode = StatusCodes.Status429TooManyRequests;
            }
        }
        finally
        {
            Add(connection, -1);
        }
    }

    /// <summary>Returns whether the calls are within the limit now.</summary>
    private bool Add(string connection, int calls)
    {
        lock (_lock)
        {
            _byConnection.Remove(connection, out int own);
            own += calls;
            _calls += calls;
            if (own > 0)
            {
                _byConnection.Add(connection, own);
            }

            return own <= MinCalls || _calls + own <= maxCalls;
        }
    }
}
