using System.Threading.Channels;
using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Server.Limits;

/// <summary>Charges the watches of one stream, and the unsent answers to its requests, to its connection.</summary>
internal sealed class WatchMemory(StateMemory member, ConnectionMemory? connection, WatchStream stream) : IDisposable
{
    /// <summary>Included in the fixed charge of a call, so a client always gets its first few watches.</summary>
    private const int FreeBytes = 1 << 10;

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
            bool fits = bytes + more <= FreeBytes || connection?.Member.HasRoom(more, Precedence.Lasting, connection.HeldBytes) != false;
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
            Charge(Math.Max(0, bytes - FreeBytes));
            return bytes;
        }
    }

    /// <summary>After the last use of the stream.</summary>
    public void Dispose() => Charge(0);

    private void Charge(long bytes)
    {
        member.AddWatchBytes(bytes - _bytes);
        connection?.Add(bytes - _bytes);
        _bytes = bytes;
    }
}
