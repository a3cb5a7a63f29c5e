using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Veche.Proxy.Calls;

/// <summary>
/// A member counts a call's timeout from its arrival there. So a proxy ends the call at the deadline itself: a write that has waited here would otherwise be
/// sent after its client has given up, whenever that client's cancellation does not arrive.
/// </summary>
internal static class CallDeadline
{
    public static readonly Status Exceeded = new(StatusCode.DeadlineExceeded, "context deadline exceeded");

    /// <summary>Is cancelled at the deadline, and never for a call without one.</summary>
    public static CancellationTokenSource Of(HttpRequest request) =>
        TimeoutOf(request.Headers["grpc-timeout"]) is { } timeout ? new CancellationTokenSource(timeout, TimeProvider.System) : new CancellationTokenSource();

    /// <summary>Null for a malformed header, which is the member's to judge, and for a time that no timer can hold.</summary>
    public static TimeSpan? TimeoutOf(string? header)
    {
        if (header is not [.. var digits, var unit] || !uint.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out uint count))
        {
            return null;
        }

        double ms = count * unit switch { 'H' => 3.6e6, 'M' => 6e4, 'S' => 1e3, 'm' => 1, 'u' => 1e-3, 'n' => 1e-6, _ => double.NaN };
        return ms <= int.MaxValue ? TimeSpan.FromMilliseconds(Math.Ceiling(ms)) : null;
    }
}
