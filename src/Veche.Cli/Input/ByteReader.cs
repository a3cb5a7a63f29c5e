using System.Text;
using Veche.Remote;

namespace Veche.Cli.Input;

/// <summary>Lines of text in the encoding of their byte-order mark, and otherwise the bytes as they are, as <see cref="ByteText"/> has them.</summary>
internal sealed class ByteReader(Stream source) : StreamReader(source, Encoding.Latin1, detectEncodingFromByteOrderMarks: true)
{
    /// <summary>The next line without its end, as soon as it is there; null when there is none. A carriage return alone ends no line.</summary>
    /// <exception cref="CommandFailedException">It is no text.</exception>
    public override string? ReadLine()
    {
        var read = new StringBuilder();
        int next;
        while ((next = Read()) is >= 0 and not '\n')
        {
            read.Append((char)next);
        }

        string line = read is [.., '\r'] ? read.ToString(0, read.Length - 1) : read.ToString();
        if (line is ['\0', ..] or [_, '\0', ..])
        {
            throw new CommandFailedException(ExitCode.Usage, "standard input is not text, or is UTF-16 without a byte-order mark; save it as UTF-8");
        }

        return next < 0 && read.Length == 0 ? null : CurrentEncoding == Encoding.Latin1 ? ByteText.Decode(Encoding.Latin1.GetBytes(line)) : line;
    }
}
