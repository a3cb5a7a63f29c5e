using System.Buffers.Binary;

namespace Veche.Load.Wire;

/// <summary>One gRPC call on a <see cref="Connection"/>: finds the messages in its answer.</summary>
internal abstract class Call
{
    /// <summary>A message has its length, and whether it is compressed, in front.</summary>
    public const int PrefixBytes = 5;

    private readonly byte[] _prefix = new byte[PrefixBytes];
    private int _prefixBytes;
    private int _length;
    private int _taken;
    private byte[] _message = [];

    /// <summary>Its stream on the connection; 0 while there is none.</summary>
    public int Stream { get; set; }

    /// <summary>False when only the lengths of messages matter: then a message that comes in pieces is not put together.</summary>
    protected abstract bool IsRead { get; }

    /// <summary>Takes a piece of the answer as it came.</summary>
    public void Receive(ReadOnlySpan<byte> piece)
    {
        while (!piece.IsEmpty)
        {
            if (_prefixBytes < PrefixBytes)
            {
                int part = Math.Min(piece.Length, PrefixBytes - _prefixBytes);
                piece[..part].CopyTo(_prefix.AsSpan(_prefixBytes));
                _prefixBytes += part;
                piece = piece[part..];
                if (_prefixBytes < PrefixBytes)
                {
                    return;
                }

                (_length, _taken) = (BinaryPrimitives.ReadInt32BigEndian(_prefix.AsSpan(1)), 0);
            }

            ReadOnlySpan<byte> next = piece[..Math.Min(piece.Length, _length - _taken)];
            piece = piece[next.Length..];
            bool isWhole = next.Length == _length;
            if (IsRead && !isWhole)
            {
                if (_message.Length < _length)
                {
                    _message = new byte[_length];
                }

                next.CopyTo(_message.AsSpan(_taken));
            }

            _taken += next.Length;
            if (_taken == _length)
            {
                _prefixBytes = 0;
                OnMessage(isWhole ? next : IsRead ? _message.AsSpan(0, _length) : [], _length);
            }
        }
    }

    /// <summary>One message of the answer, and its length; without its bytes where nobody reads them.</summary>
    protected abstract void OnMessage(ReadOnlySpan<byte> message, int length);

    /// <summary>The call is over, with a status of gRPC, or <see cref="GrpcStatus.Missing"/>.</summary>
    public abstract void OnEnd(int status);
}
