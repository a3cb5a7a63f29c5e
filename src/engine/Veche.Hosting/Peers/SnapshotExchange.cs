using System.Collections.Concurrent;
using System.Net;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>
/// Sends the state to members that lack too much of the log, and receives it from others. Each transfer has a connection and a thread of its own.
/// </summary>
internal sealed class SnapshotExchange(
    ReplicaHostOptions options,
    IStateMachine stateMachine,
    StateThread state,
    SnapshotStore snapshots,
    PeerLinks links,
    PeerDialer dialer,
    ReplicaLoop loop,
    ReplicaMetrics metrics,
    HostLog log,
    Lifetime life)
    : IDisposable
{
    /// <summary>A snapshot of less may use the disk's reserve: it may be what frees this member's space.</summary>
    private const long SmallSnapshotBytes = 8 << 20;

    /// <summary>Held while a state is received, and until the replica has decided on it.</summary>
    private readonly SemaphoreSlim _receiving = new(1, 1);
    private readonly ConcurrentQueue<LogPosition> _declined = new();

    public required DiskSpace Space { private get; init; }

    public required Func<Task> TakeTurn { private get; init; }

    /// <summary>Called by the loop.</summary>
    public void NoteDeclined(List<LogPosition> positions)
    {
        foreach (LogPosition position in positions)
        {
            _declined.Enqueue(position);
        }
    }

    /// <summary>The loop hears of the end with <see cref="ReplicaInput.SnapshotSent"/>, whatever it was.</summary>
    public void BeginSend(SnapshotSend send) => _ = Task.Run(() => SendAsync(send));

    private async Task SendAsync(SnapshotSend send)
    {
        long index = 0;
        bool delivered = false;
        bool isCostly = false;
        TransferMetrics sent = metrics.OfPeer(send.To).SnapshotsSent;
        long begunNs = sent.Begin();
        try
        {
            DnsEndPoint address = links.AddressOf(send.To) ?? throw new IOException("its address is not known");
            isCostly = true;
            using CapturedState captured = await state.CaptureAsync(send.ForWitness).ConfigureAwait(false);
            if (send.Term == Veche.Replica.Replica.ReseedTerm)
            {
                state.Agreement?.Donated(begunNs);
            }

            isCostly = false;
            index = captured.Point.Position.Index;
            loop.Post(new ReplicaInput.SnapshotSending(send.To, index));
            (ConnectionPurpose purpose, Action<Stream> write) = captured.Image is INativeImage { HasNativeFormat: true } native
                ? (ConnectionPurpose.NativeSnapshot, native.WriteNativeTo)
                : (send.ForWitness ? ConnectionPurpose.WitnessSnapshot : ConnectionPurpose.Snapshot, (Action<Stream>)captured.Image.WriteTo);
            using PeerConnection connection = await dialer.DialAsync(send.To, address, purpose, life.Stopping).ConfigureAwait(false);
            isCostly = true;
            log.SendingSnapshot(index, send.To);
            await SnapshotTransfer.SendAsync(connection.Stream, send.Term, captured.Point, write, life.Stopping).ConfigureAwait(false);
            delivered = true;
            log.SnapshotDelivered(index, send.To);
        }
#pragma warning disable CA1031 // Whatever it was, the protocol must hear that nothing was delivered, or it would wait for that, and keep the log, for good.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            if (!life.Stopping.IsCancellationRequested)
            {
                log.SnapshotSendFailed(send.To, exception.Message);
            }
        }

        sent.End(begunNs, delivered);
        if (isCostly && !delivered)
        {
            // The protocol retries at the next heartbeat. A receiver with a full disk or a Save that throws would cost the whole state over and over.
            await Pause.ForAsync(options.ElectionTimeoutMs, life.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        loop.Post(new ReplicaInput.SnapshotSent(send.To, delivered, index));
    }

    public async Task ReceiveAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken)
    {
        if (forWitness != options.IsWitness)
        {
            // Before a byte of it is kept.
            life.Fail(new InvariantBrokenException(Configuration.WrongKind("this member", options.IsWitness)));
            return;
        }

        // One at a time: two could only be an old one and its better successor, and the sender tries again.
        if (!await _receiving.WaitAsync(0, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        bool arrived = false;
        TransferMetrics received = metrics.OfPeer(from).SnapshotsReceived;
        long begunNs = received.Begin();
        try
        {
            (long term, SnapshotPoint point) = await SnapshotTransfer.ReceiveAsync(
                stream, (at, image) => ReceivedSnapshots.Keep(stateMachine, snapshots, at, image), cancellationToken, CheckSpace).ConfigureAwait(false);
            arrived = true;
            log.SnapshotReceived(point.Position.Index, from);
            loop.Post(new ReplicaInput.SnapshotReceived(from, term, point));
            await DiscardIfDeclinedAsync(cancellationToken).ConfigureAwait(false);
            await SnapshotTransfer.ConfirmAsync(stream, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException exception) when (!arrived && !cancellationToken.IsCancellationRequested)
        {
            log.SnapshotReceiveFailed(from, exception.Message);
        }
        finally
        {
            received.End(begunNs, arrived);
            _receiving.Release();
        }
    }

    private void CheckSpace(long receivedBytes)
    {
        if (receivedBytes > SmallSnapshotBytes)
        {
            Space.ThrowIfInReserve();
        }
    }

    /// <summary>Before the next one is received, which would need the space of both.</summary>
    private async Task DiscardIfDeclinedAsync(CancellationToken cancellationToken)
    {
        // The first may be ended by a turn that had begun already.
        await TakeTurn().WaitAsync(cancellationToken).ConfigureAwait(false);
        await TakeTurn().WaitAsync(cancellationToken).ConfigureAwait(false);
        while (_declined.TryDequeue(out LogPosition declined))
        {
            await LongWork.RunAsync(() => ReceivedSnapshots.Discard(stateMachine, snapshots, position => position == declined)).ConfigureAwait(false);
        }
    }

    /// <summary>Returns when no snapshot is being written to the disk any more. The listener has closed its connections before.</summary>
    public Task StopReceivingAsync() => _receiving.WaitAsync(CancellationToken.None);

    public void Dispose() => _receiving.Dispose();
}
