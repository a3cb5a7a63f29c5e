using Grpc.Core;

namespace Veche.Server.Services;

/// <summary>What makes etcd's Go client try its next endpoint.</summary>
internal static class GoClient
{
    /// <summary>Every version retries a write after this status: see isSafeRetryMutableRPC in its retry.go. Only for a call that had no effect.</summary>
    public static readonly Status TryElsewhere = new(StatusCode.Unavailable, "there is no connection available");

    public static bool IsCallerOf(ServerCallContext context) => context.Asked("user-agent")?.Contains("grpc-go/", StringComparison.Ordinal) == true;

    /// <summary>Only etcd's own client names its version. Other programs in Go do not retry.</summary>
    public static bool Retries(ServerCallContext? context) => context is not null && IsCallerOf(context) && context.Asked("client-api-version") is not null;
}
