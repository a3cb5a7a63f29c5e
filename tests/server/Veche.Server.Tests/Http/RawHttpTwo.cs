using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Veche.Server.Tests.Http;

/// <summary>A client that writes HTTP/2 frames by hand (RFC 9113), with header blocks in every form that RFC 7541 has.</summary>
internal sealed class RawHttpTwo : IDisposable
{
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte GoAway = 7;
    private const byte Continuation = 9;

    private readonly Stream _stream;
    private int _streamId = -1;

    private RawHttpTwo(Stream stream) => _stream = stream;

    public static async Task<RawHttpTwo> ConnectAsync(string address)
    {
        var url = new Uri(address);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(url.Host, url.Port);
        return await BeginAsync(new NetworkStream(socket, ownsSocket: true));
    }

    public static async Task<RawHttpTwo> BeginAsync(Stream stream)
    {
        var client = new RawHttpTwo(stream);
        await stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        await client.WriteAsync(Settings, 0, 0, []);
        return client;
    }

    public void Dispose() => _stream.Dispose();

    /// <summary>
    /// Sends a request without a body, in as many frames as it has pieces; returns null when it was answered, and otherwise how it was refused.
    /// </summary>
    public async Task<string?> RefusalAsync(Random random, byte[] block)
    {
        _streamId += 2;
        int cut = random.Next(3) == 0 ? random.Next(1, block.Length) : block.Length;
        bool isPadded = random.Next(2) == 0, isPrioritised = random.Next(2) == 0;
        List<byte> payload = [];
        int padding = random.Next(20);
        if (isPadded)
        {
            payload.Add((byte)padding);
        }

        if (isPrioritised)
        {
            payload.AddRange([0, 0, 0, 0, 15]);
        }

        payload.AddRange(block[..cut]);
        if (isPadded)
        {
            payload.AddRange(new byte[padding]);
        }

        await WriteAsync(Headers, (byte)(1 | (cut == block.Length ? 4 : 0) | (isPadded ? 8 : 0) | (isPrioritised ? 0x20 : 0)), _streamId, [.. payload]);
        if (cut < block.Length)
        {
            await WriteAsync(Continuation, 4, _streamId, block[cut..]);
        }

        while (true)
        {
            (byte type, byte flags, int streamId, byte[] said) = await ReadAsync();
            if (type == GoAway || (type == Reset && streamId == _streamId))
            {
                return $"frame {type}, {Convert.ToHexString(said)}";
            }

            if (streamId == _streamId && type is Headers or Data && (flags & 1) != 0)
            {
                return null;
            }
        }
    }

    private async Task WriteAsync(byte type, byte flags, int streamId, byte[] payload)
    {
        byte[] frame = new byte[9 + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        frame[3] = type;
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), streamId);
        payload.CopyTo(frame, 9);
        await _stream.WriteAsync(frame);
    }

    private async Task<(byte Type, byte Flags, int StreamId, byte[] Payload)> ReadAsync()
    {
        byte[] header = new byte[9];
        await _stream.ReadExactlyAsync(header);
        byte[] payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8];
        await _stream.ReadExactlyAsync(payload);
        return (header[3], header[4], BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)), payload);
    }
}

/// <summary>Writes header blocks as any encoder might: indexed or not, with names spelled out or from the table, plain or in Huffman's code.</summary>
internal sealed class HeaderBlock(Random random)
{
    /// <summary>Codes and their lengths in bits for the letters from blank to tilde (RFC 7541, appendix B).</summary>
    private static readonly (uint Code, int Bits)[] Letters = [.. "14/6 3f8/10 3f9/10 ffa/12 1ff9/13 15/6 f8/8 7fa/11 3fa/10 3fb/10 f9/8 7fb/11 fa/8 16/6 17/6 18/6 0/5 1/5 2/5 19/6 1a/6 1b/6 1c/6 1d/6 1e/6 1f/6 5c/7 fb/8 7ffc/15 20/6 ffb/12 3fc/10 1ffa/13 21/6 5d/7 5e/7 5f/7 60/7 61/7 62/7 63/7 64/7 65/7 66/7 67/7 68/7 69/7 6a/7 6b/7 6c/7 6d/7 6e/7 6f/7 70/7 71/7 72/7 fc/8 73/7 fd/8 1ffb/13 7fff0/19 1ffc/13 3ffc/14 22/6 7ffd/15 3/5 23/6 4/5 24/6 5/5 25/6 26/6 27/6 6/5 74/7 75/7 28/6 29/6 2a/6 7/5 2b/6 76/7 2c/6 8/5 9/5 2d/6 77/7 78/7 79/7 7a/7 7b/7 7ffe/15 7fc/11 3ffd/14 1ffd/13"
        .Split(' ')
        .Select(static entry =>
            (Convert.ToUInt32(entry.Split('/')[0], 16), int.Parse(entry.Split('/')[1], System.Globalization.CultureInfo.InvariantCulture)))];

    /// <summary>Entries that the other side keeps, latest first, with the names as they were sent.</summary>
    private readonly List<(string Name, string Value)> _table = [];

    public byte[] Of(string path, string authority)
    {
        List<byte> block = [0x82, 0x86];
        if (random.Next(2) == 0)
        {
            Add(block, 4, ":path", path);
            Add(block, 1, ":authority", authority);
        }
        else
        {
            Add(block, 1, ":authority", authority);
            Add(block, 4, ":path", path);
        }

        Add(block, 58, "user-agent", "raw");
        return [.. block];
    }

    /// <summary>The headers of a call over gRPC.</summary>
    public byte[] OfCall(string path, string contentType)
    {
        List<byte> block = [0x83, 0x86];
        Add(block, 4, ":path", path);
        Add(block, 1, ":authority", "localhost");
        Add(block, 31, "content-type", contentType);
        Add(block, 58, "user-agent", "raw");
        return [.. block];
    }

    private void Add(List<byte> block, int staticName, string name, string value)
    {
        int known = _table.IndexOf((name, value));
        if (known >= 0 && random.Next(4) != 0)
        {
            Write(block, 0x80, 7, 62 + known);
            return;
        }

        int named = _table.FindIndex(entry => entry.Name == name);
        int index = random.Next(3) switch { 0 => 0, 1 when named >= 0 => 62 + named, _ => staticName };
        int form = random.Next(4);
        Write(block, form switch { 0 => 0x00, 1 => 0x10, _ => 0x40 }, form <= 1 ? 4 : 6, index);
        if (index == 0)
        {
            Write(block, name);
        }

        Write(block, value);
        if (form > 1)
        {
            _table.Insert(0, (name, value));
            while (_table.Sum(static entry => entry.Name.Length + Encoding.UTF8.GetByteCount(entry.Value) + 32) > 4096)
            {
                _table.RemoveAt(_table.Count - 1);
            }
        }
    }

    private void Write(List<byte> block, string text)
    {
        if (random.Next(2) == 0 || text.Any(static letter => letter is < ' ' or > '~'))
        {
            byte[] plain = Encoding.UTF8.GetBytes(text);
            Write(block, 0, 7, plain.Length);
            block.AddRange(plain);
            return;
        }

        List<byte> coded = [];
        ulong waiting = 0;
        int bits = 0;
        foreach (char letter in text)
        {
            (uint code, int length) = Letters[letter - ' '];
            waiting = (waiting << length) | code;
            for (bits += length; bits >= 8; bits -= 8)
            {
                coded.Add((byte)(waiting >> (bits - 8)));
            }
        }

        if (bits > 0)
        {
            coded.Add((byte)((waiting << (8 - bits)) | (0xFFu >> bits)));
        }

        Write(block, 0x80, 7, coded.Count);
        block.AddRange(coded);
    }

    private static void Write(List<byte> block, byte form, int prefixBits, int number)
    {
        int mask = (1 << prefixBits) - 1;
        if (number < mask)
        {
            block.Add((byte)(form | number));
            return;
        }

        block.Add((byte)(form | mask));
        for (number -= mask; number >= 0x80; number >>= 7)
        {
            block.Add((byte)(0x80 | number));
        }

        block.Add((byte)number);
    }
}
