using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Veche.Server.Tests.Direct;

/// <summary>A client that sends one request again and again over HTTP/2 and makes no objects, so that all that are made are the member's.</summary>
internal sealed class SteadyCalls : IDisposable
{
    /// <summary>So many at once, as clients with something to do have them.</summary>
    public const int AtOnce = 16;

    private const int FrameHead = 9;
    private const int FirstDynamic = 62;
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Settings = 4;
    private const byte Ping = 6;
    private const byte WindowUpdate = 8;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _input = new byte[64 << 10];
    private readonly byte[] _requests;
    private readonly int _headersLength;
    private int _buffered;
    private int _stream = -1;

    public SteadyCalls(string address, string method, byte[] body)
    {
        var url = new Uri(address);
        _socket.Connect(url.Host, url.Port);

        // POST and http are 3 and 6 of the static table (RFC 7541, appendix A). The rest is said once, and named by its place in the dynamic table from then
        // on: the latest is first there.
        (string Name, string Value)[] fields =
        [
            (":path", "/etcdserverpb.KV/" + method),
            (":authority", url.Authority),
            ("content-type", "application/grpc"),
            ("te", "trailers"),
            ("user-agent", "steady")
        ];
        byte[] first = Frame(Headers, 4, [0x83, 0x86, .. fields.SelectMany(static field => Field(field.Name, field.Value))]);
        byte[] headers = Frame(
            Headers, 4, [0x83, 0x86, .. Enumerable.Range(FirstDynamic, fields.Length).Reverse().Select(static place => (byte)(0x80 | place))]);
        byte[] data = Frame(Data, 1, body);
        _headersLength = headers.Length;
        _requests = [.. Enumerable.Repeat<byte[]>([.. headers, .. data], AtOnce).SelectMany(static request => request)];
        _socket.Send([.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, []), .. Frame(WindowUpdate, 0, [0x7f, 0, 0, 0])]);
        Send([.. first, .. data], first.Length, calls: 1);
    }

    /// <summary>Makes so many times <see cref="AtOnce"/> calls.</summary>
    public void Run(int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            Send(_requests, _headersLength, AtOnce);
        }
    }

    public void Dispose() => _socket.Dispose();

    private static byte[] Field(string name, string value) =>
        [0x40, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    private static byte[] Frame(byte type, byte flags, byte[] payload) =>
        [0, (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, 0, 0, 0, 0, .. payload];

    private void Send(byte[] requests, int headersLength, int calls)
    {
        int each = requests.Length / calls;
        for (int at = 0; at < requests.Length; at += each)
        {
            _stream += 2;
            BinaryPrimitives.WriteInt32BigEndian(requests.AsSpan(at + 5), _stream);
            BinaryPrimitives.WriteInt32BigEndian(requests.AsSpan(at + headersLength + 5), _stream);
        }

        _socket.Send(requests);
        for (int ended = 0; ended < calls;)
        {
            ended += ReadEnds();
        }
    }

    /// <summary>Reads what is there, and returns how many answers end in it.</summary>
    private int ReadEnds()
    {
        int received = _socket.Receive(_input.AsSpan(_buffered));
        Assert.NotEqual(0, received);
        _buffered += received;
        int ends = 0, at = 0;
        while (_buffered - at >= FrameHead && _buffered - at >= FrameHead + LengthAt(at))
        {
            byte type = _input[at + 3];
            bool isLast = (_input[at + 4] & 1) != 0;
            Assert.True(type is Data or Headers or Settings or Ping or WindowUpdate);
            ends += type <= Headers && isLast ? 1 : 0;
            if (type is Settings or Ping && !isLast)
            {
                _socket.Send(Frame(type, 1, type == Ping ? _input[(at + FrameHead)..(at + FrameHead + 8)] : []));
            }

            at += FrameHead + LengthAt(at);
        }

        _input.AsSpan(at, _buffered - at).CopyTo(_input);
        _buffered -= at;
        return ends;
    }

    private int LengthAt(int at) => BinaryPrimitives.ReadInt32BigEndian(_input.AsSpan(at)) >>> 8;
}
