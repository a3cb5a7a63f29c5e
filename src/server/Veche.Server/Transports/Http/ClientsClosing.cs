using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Veche.Hosting;
using Veche.Server.Http2;

namespace Veche.Server.Http;

/// <summary>
/// Ends the service of clients. First nothing new is taken: the listeners close, and each connection is told to begin nothing more (GOAWAY). Only then may
/// streams be ended. The other way around, a client whose watch has ended would come again at once, and again, as often as it can before the listeners close.
/// </summary>
internal sealed class ClientsClosing(CallMetrics calls) : IDisposable
{
    /// <summary>For the word to leave, before anything else is said on the same connections.</summary>
    private static readonly TimeSpan TellingTime = TimeSpan.FromMilliseconds(10);

    /// <summary>How long calls in flight may take to end.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long connections stay open once all calls have ended. Kestrel would wait seconds for clients that do not confirm the end of their streams.
    /// </summary>
    private static readonly TimeSpan Linger = ClientConnection.RoundTrip + ClientConnection.Linger;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);

    private readonly TaskCompletionSource _told = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _abort = new();
    private Task _stopped = Task.CompletedTask;

    public void Dispose() => _abort.Dispose();

    /// <summary>Learns from each connection when it has been told.</summary>
    public void Use(ListenOptions listen) => listen.Use(next => async connection =>
    {
        CancellationToken told = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        using CancellationTokenRegistration registration = told.UnsafeRegister(static told => ((TaskCompletionSource)told!).TrySetResult(), _told);
        await next(connection).ConfigureAwait(false);
    });

    /// <summary>Returns when nothing new is taken. What goes on goes on.</summary>
    public async Task TakeNothingNewAsync(WebApplication web)
    {
        _stopped = web.StopAsync(_abort.Token);

        // Kestrel tells connections once all listeners are closed. Where there is no connection, it is done then.
        if (await Task.WhenAny(_told.Task, _stopped).ConfigureAwait(false) != _stopped)
        {
            await Task.WhenAny(_stopped, Pause.ForAsync(TellingTime)).ConfigureAwait(false);
        }
    }

    /// <summary>Returns when everything has ended, or had its time. Streams have to be told to end before.</summary>
    public async Task EndAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration hurry = cancellationToken.UnsafeRegister(static abort => ((CancellationTokenSource)abort!).Cancel(), _abort);
        long began = Stopwatch.GetTimestamp();
        while (!_stopped.IsCompleted && calls.Open > 0 && Stopwatch.GetElapsedTime(began) < DrainTime)
        {
            await Task.WhenAny(_stopped, Pause.ForAsync(LookEvery, CancellationToken.None)).ConfigureAwait(false);
        }

        await Task.WhenAny(_stopped, Pause.ForAsync(Linger, CancellationToken.None)).ConfigureAwait(false);
        await _abort.CancelAsync().ConfigureAwait(false);
        await _stopped.ConfigureAwait(false);
    }
}
