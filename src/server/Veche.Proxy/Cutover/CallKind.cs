using Microsoft.AspNetCore.Http;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Cutover;

/// <summary>How a call behaves, as far as the fence cares.</summary>
internal enum CallKind
{
    /// <summary>Its outcome is decided when the response begins, and that is soon. A hold waits for it.</summary>
    Short,

    /// <summary>Waits for a lock or an election, for any time.</summary>
    Blocking,

    /// <summary>One request, and responses as things happen.</summary>
    Events,

    /// <summary>Requests and responses as things happen.</summary>
    Duplex,
}

internal static class CallKinds
{
    public static CallKind Of(HttpRequest request)
    {
        string path = request.Path.Value ?? string.Empty;
        if (Forwarder.IsCall(request))
        {
            return path switch
            {
                "/etcdserverpb.Watch/Watch" or "/etcdserverpb.Lease/LeaseKeepAlive" => CallKind.Duplex,
                "/v3electionpb.Election/Observe" or "/grpc.health.v1.Health/Watch" => CallKind.Events,
                "/v3lockpb.Lock/Lock" or "/v3electionpb.Election/Campaign" => CallKind.Blocking,
                _ => CallKind.Short,
            };
        }

        // After /v3, /v3beta or /v3alpha. A keep-alive in JSON ends with its request, so it is short.
        return path[Math.Max(0, path.Length > 1 ? path.IndexOf('/', 1) : 0)..].TrimEnd('/') switch
        {
            "/watch" or "/election/observe" => CallKind.Events,
            "/lock/lock" or "/election/campaign" => CallKind.Blocking,
            _ => CallKind.Short,
        };
    }
}
