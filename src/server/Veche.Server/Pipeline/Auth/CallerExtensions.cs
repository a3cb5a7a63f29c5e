using Grpc.Core;
using Veche.Api.Commands;
using Veche.Server.Direct;

namespace Veche.Server.Auth;

/// <summary>Who calls, as the gate has found out.</summary>
internal static class CallerExtensions
{
    private static readonly object Key = new();

    /// <summary>Who calls; null while authentication is off.</summary>
    public static Caller? Caller(this ServerCallContext context) => (Caller?)context.Noted(Key);

    public static void SetCaller(this ServerCallContext context, Caller? caller) => context.UserState[Key] = caller!;
}
