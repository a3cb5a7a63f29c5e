using System.Threading.Channels;
using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Server.Limits;

/// <summary>Charges the watches of one stream, and the unsent answers to its requests, to the member.</summary>
internal sealed class WatchMemory(StateMemory member, WatchStream stream) : IDisposable
{
    /// <summary>Included in the fixed charge of a call, so a client always gets its first few watches.</summary>
    private const int FreeBytes = 4 << 10;

    private readonly System.Threading.Lock _lock = new();
    private readonly Channel<byte> _pumped = Channel.CreateBounded<byte>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private long _bytes;

    /// <summary>Whether there is memory for another watch. While there is none, it first waits for the earlier answers to leave: a refusal takes memory too.</summary>
    public async ValueTask<bool> AdmitAsync(WatchCreateRequest request, CancellationToken cancellationToken)
    {
        long more = WatchStream.BytesOf(request);
        while (true)
        {
            bool hasUnsentAnswers = stream.HasUnsentAnswers;
            long bytes = Update();
            bool fits = bytes + more <= FreeBytes || member.HasRoomForWatches(bytes, more);
            if (fits || !hasUnsentAnswers)
            {
                return fits;
            }

            await _pumped.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The stream has handed out answers that begin or end watches, or tell of progress.</summary>
    public void AnswersPumped()
    {
        Update();
        _pumped.Writer.TryWrite(0);
    }

    /// <summary>Charges what the stream takes now, and returns that.</summary>
    public long Update()
    {
        lock (_lock)
        {
            long bytes = stream.StateBytes;
            long charged = Math.Max(0, bytes - FreeBytes);
            member.AddWatchBytes(charged - _bytes);
            _bytes = charged;
            return bytes;
        }
    }

    /// <summary>After the last use of the stream.</summary>
    public void Dispose() => member.AddWatchBytes(-Interlocked.Exchange(ref _bytes, 0));
}
