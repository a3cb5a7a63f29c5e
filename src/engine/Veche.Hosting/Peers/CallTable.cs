using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Veche.Hosting.Threads;
using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>
/// Questions between members outside the log: those that this member asked and that have no answer yet, and answers to those of others. Used from any thread.
/// </summary>
internal sealed class CallTable(
    MemberId self, PeerCalls handler, PeerLinks links, Lifetime life, SweepTimer sweeps, MemberClock clock, int timeoutMs, long firstNumber)
{
    private const int MaxAtOnce = 16 << 10;
    private const int MaxControlBytes = 4 << 10;

    private readonly ConcurrentDictionary<long, PendingCall> _pending = [];
    private long _lastCall = firstNumber;
    private int _beingAnswered;

    /// <summary>The caller goes on where <see cref="Done"/> is set, so that is queued.</summary>
    private sealed record PendingCall(MemberId To, TaskCompletionSource<ReadOnlyMemory<byte>> Done, long DeadlineNs)
    {
        public void Answer(byte[] answer) => RunNext.Queue(static call => call.Done.TrySetResult(call.answer), (Done, answer));

        public void Refuse(RefusalReason reason, string why) =>
            RunNext.Queue(static call => call.Done.TrySetException(call.Refusal), (Done, Refusal: new RefusedException(reason, why)));
    }

    public bool AnyWaiting => !_pending.IsEmpty;

    /// <summary>See <see cref="IReplicaHost.CallAsync"/>.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AskAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        life.ThrowIfOver();
        cancellationToken.ThrowIfCancellationRequested();
        if (to == self)
        {
            return await handler.HandleAsync(self, request, cancellationToken).ConfigureAwait(false);
        }

        if (links.Find(to) is not { } link || _pending.Count >= MaxAtOnce)
        {
            throw new RefusedException(RefusalReason.Unreachable, $"member {to} is not known, or too many calls are under way");
        }

        long id = Interlocked.Increment(ref _lastCall);
        var call = new PendingCall(to, new TaskCompletionSource<ReadOnlyMemory<byte>>(), clock.NowNs + (timeoutMs * 1_000_000L));
        _pending[id] = call;
        sweeps.Soon();
        try
        {
            link = LinkFor(link, request);
            Task closed = link.Closed;
            if (!link.Write((id, request), static (buffer, state) => WriteCall(buffer, state.id, state.request.Span)))
            {
                throw new RefusedException(RefusalReason.Unreachable, $"member {to} is not connected");
            }

            link.Flush();
            await Task.WhenAny(call.Done.Task, closed).WaitAsync(cancellationToken).ConfigureAwait(false);
            return call.Done.Task.IsCompleted
                ? await call.Done.Task.ConfigureAwait(false)
                : throw new RefusedException(RefusalReason.TimedOut, $"the connection to member {to} ended before it answered");
        }
        finally
        {
            _pending.TryRemove(id, out _);

            // Otherwise the wait of a caller that gave up stays attached to the connection.
            call.Done.TrySetCanceled(CancellationToken.None);
        }
    }

    private static PeerLink LinkFor(PeerLink link, ReadOnlyMemory<byte> body) => body.Length <= MaxControlBytes ? link.Control : link;

    private static void WriteCall(SendBuffer buffer, long id, ReadOnlySpan<byte> request)
    {
        int start = buffer.BeginFrame(FrameKind.Call);
        Span<byte> body = buffer.GetSpan(8 + request.Length);
        BinaryPrimitives.WriteInt64LittleEndian(body, id);
        request.CopyTo(body[8..]);
        buffer.Advance(8 + request.Length);
        buffer.EndFrame(start);
    }

    private static void WriteReply(SendBuffer buffer, long id, bool succeeded, ReadOnlySpan<byte> answer)
    {
        int start = buffer.BeginFrame(FrameKind.CallReply);
        Span<byte> body = buffer.GetSpan(9 + answer.Length);
        BinaryPrimitives.WriteInt64LittleEndian(body, id);
        body[8] = succeeded ? (byte)0 : (byte)1;
        answer.CopyTo(body[9..]);
        buffer.Advance(9 + answer.Length);
        buffer.EndFrame(start);
    }

    /// <summary>Another member asks: its question is answered in the background.</summary>
    public void OnCall(MemberId from, ReadOnlySpan<byte> body)
    {
        if (body.Length < 8)
        {
            throw new InvalidDataException("a call is shorter than its id");
        }

        if (Interlocked.Increment(ref _beingAnswered) > MaxAtOnce)
        {
            Interlocked.Decrement(ref _beingAnswered);
            return;
        }

        long id = BinaryPrimitives.ReadInt64LittleEndian(body);
        _ = AnswerAsync(from, id, body[8..].ToArray());
    }

    private async Task AnswerAsync(MemberId from, long id, byte[] request)
    {
        bool succeeded = false;
        ReadOnlyMemory<byte> answer;
        try
        {
            answer = await handler.HandleAsync(from, request, life.Stopping).ConfigureAwait(false);
            succeeded = true;
        }
#pragma warning disable CA1031 // The caller is told, whatever it was.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            answer = Encoding.UTF8.GetBytes(exception.Message);
        }

        if (links.Find(from) is { } link)
        {
            // A member that has just started may call before this one has connected to it in turn.
            await link.Opened.WaitAsync(TimeSpan.FromMilliseconds(timeoutMs), clock.Time, life.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            link = LinkFor(link, answer);
            if (link.Write((id, succeeded, answer), static (buffer, state) => WriteReply(buffer, state.id, state.succeeded, state.answer.Span)))
            {
                link.Flush();
            }
        }

        Interlocked.Decrement(ref _beingAnswered);
    }

    /// <summary>Another member has answered.</summary>
    public void OnReply(MemberId from, ReadOnlySpan<byte> body)
    {
        if (body.Length < 9)
        {
            throw new InvalidDataException("an answer is shorter than its header");
        }

        long id = BinaryPrimitives.ReadInt64LittleEndian(body);
        if (_pending.TryGetValue(id, out PendingCall? call) && call.To == from && _pending.TryRemove(id, out _))
        {
            if (body[8] == 0)
            {
                call.Answer(body[9..].ToArray());
            }
            else
            {
                call.Refuse(RefusalReason.Unreachable, Encoding.UTF8.GetString(body[9..]));
            }
        }
    }

    /// <summary>Ends the calls whose deadline has passed.</summary>
    public void Sweep(long nowNs)
    {
        foreach ((long id, PendingCall call) in _pending)
        {
            if (call.DeadlineNs <= nowNs && _pending.TryRemove(id, out _))
            {
                call.Refuse(RefusalReason.TimedOut, $"member {call.To} did not answer in time");
            }
        }
    }

    public void FailAll(Exception exception)
    {
        foreach (PendingCall call in _pending.Values)
        {
            call.Refuse(RefusalReason.Stopping, exception.Message);
        }
    }
}
