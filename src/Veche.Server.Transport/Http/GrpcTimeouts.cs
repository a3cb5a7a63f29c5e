using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Http;

/// <summary>The header <c>grpc-timeout</c>. No call may be reset before it has passed: clients would report Canceled instead of DeadlineExceeded.</summary>
internal static class GrpcTimeouts
{
    public const string Header = "grpc-timeout";

    /// <summary>Most digits that gRPC allows for a timeout.</summary>
    private const int MaxDigits = 8;

    /// <summary>A bound on how early a .NET timer fires. It counts the ticks of a coarse clock, which are up to 16 ms apart.</summary>
    public static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(50);

    /// <summary>A timer does not reach much further.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(30);

    /// <summary>Middleware that lengthens the timeout by <see cref="TimerError"/>, because gRPC's server resets a call as soon as its timer fires.</summary>
    public static Task AllowForTimerError(HttpContext context, RequestDelegate next)
    {
        IHeaderDictionary headers = context.Request.Headers;
        if (Parse(headers[Header].ToString()) + TimerError is { } timeout)
        {
            // A day's milliseconds still fit into the digits.
            headers[Header] = timeout.Days == 0 ? $"{(long)timeout.TotalMilliseconds}m" : $"{(long)timeout.TotalSeconds + 1}S";
        }

        return next(context);
    }

    /// <summary>Reads a number and a unit; null when the timeout is invalid, zero or too long for a timer.</summary>
    public static TimeSpan? Parse(string text)
    {
        if (text.Length is < 2 or > MaxDigits + 1 || !long.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out long number))
        {
            return null;
        }

        var timeout = TimeSpan.FromTicks(text[^1] switch
        {
            'H' => number * TimeSpan.TicksPerHour,
            'M' => number * TimeSpan.TicksPerMinute,
            'S' => number * TimeSpan.TicksPerSecond,
            'm' => number * TimeSpan.TicksPerMillisecond,
            'u' => number * TimeSpan.TicksPerMicrosecond,
            'n' => number / TimeSpan.NanosecondsPerTick,
            _ => 0,
        });
        return timeout > TimeSpan.Zero && timeout <= MaxTimeout ? timeout : null;
    }
}
