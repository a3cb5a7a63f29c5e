using Grpc.Core;

namespace Veche.Server.Direct;

/// <summary>Looks into a call without making anything that is not there.</summary>
internal static class CallContexts
{
    /// <summary>What somebody has noted under a key; null when nobody has.</summary>
    public static object? Noted(this ServerCallContext context, object key) =>
        context is not DirectCall { HasState: false } && context.UserState.TryGetValue(key, out object? noted) ? noted : null;
}
