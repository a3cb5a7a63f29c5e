using System.Text;

namespace Veche.Load.Wire;

/// <summary>The headers of requests on one connection. As every gRPC client does, it says each field once and refers to it from then on (RFC 7541).</summary>
internal sealed class RequestHeaders(string authority, IReadOnlyList<(string Name, string Value)> metadata)
{
    private const int PostMethod = 0x83;
    private const int HttpScheme = 0x86;
    private const int Authority = 1;
    private const int Path = 4;
    private const int ContentType = 31;
    private const int KnownByAll = 61;
    private const int TableBytes = 4096;

    private readonly List<(int Known, string Name, string Value)> _said = [];
    private readonly Dictionary<string, byte[]> _blocks = [];
    private int _tableBytes;

    /// <summary>The block of a request, to be sent before any other is asked for.</summary>
    public ReadOnlySpan<byte> For(string path)
    {
        if (_blocks.TryGetValue(path, out byte[]? block))
        {
            return block;
        }

        int before = _said.Count;
        block = Write(path);
        if (_said.Count == before)
        {
            _blocks[path] = block;
        }
        else
        {
            // What is said later moves what was said before.
            _blocks.Clear();
        }

        return block;
    }

    private byte[] Write(string path)
    {
        var block = new List<byte> { PostMethod, HttpScheme };
        Field(block, Path, string.Empty, path);
        Field(block, Authority, string.Empty, authority);
        Field(block, ContentType, string.Empty, "application/grpc");
        Field(block, 0, "te", "trailers");
        foreach ((string name, string value) in metadata)
        {
            Field(block, 0, name, value);
        }

        return [.. block];
    }

    private void Field(List<byte> block, int known, string name, string value)
    {
        int place = _said.IndexOf((known, name, value));
        if (place >= 0)
        {
            Number(block, 0x80, 7, KnownByAll + _said.Count - place);
            return;
        }

        // 32 bytes for each field are the table's own. Names that all know have at most 12.
        _tableBytes += 32 + 12 + name.Length + value.Length;
        if (_tableBytes > TableBytes)
        {
            throw new ArgumentException($"the metadata of a request is longer than {TableBytes} bytes");
        }

        _said.Add((known, name, value));
        Number(block, 0x40, 6, known);
        if (known == 0)
        {
            Text(block, name);
        }

        Text(block, value);
    }

    private static void Text(List<byte> block, string text)
    {
        Number(block, 0, 7, text.Length);
        block.AddRange(Encoding.ASCII.GetBytes(text));
    }

    private static void Number(List<byte> block, int mark, int bits, int number)
    {
        int most = (1 << bits) - 1;
        if (number < most)
        {
            block.Add((byte)(mark | number));
            return;
        }

        block.Add((byte)(mark | most));
        for (number -= most; number >= 0x80; number >>= 7)
        {
            block.Add((byte)(number | 0x80));
        }

        block.Add((byte)number);
    }
}
