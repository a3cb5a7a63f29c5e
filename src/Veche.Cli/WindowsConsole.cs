using System.Text;

namespace Veche.Cli;

/// <summary>Keys, values and JSON are UTF-8. By default Windows converts text to a code page, and loses every letter that it lacks.</summary>
internal sealed class WindowsConsole(Encoding before) : IDisposable
{
    /// <summary>Null when there is nothing to undo.</summary>
    public static WindowsConsole? UseUtf8()
    {
        if (!OperatingSystem.IsWindows())
        {
            return null;
        }

        // A StreamReader and a StreamWriter use UTF-8.
        if (Console.IsInputRedirected)
        {
            Console.SetIn(new StreamReader(Console.OpenStandardInput()));
        }

        if (Console.IsErrorRedirected)
        {
            Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
        }

        if (Console.IsOutputRedirected)
        {
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
            return null;
        }

        var console = new WindowsConsole(Console.OutputEncoding);
        Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        return console;
    }

    /// <summary>The code page belongs to the window, which outlives this process.</summary>
    public void Dispose() => Console.OutputEncoding = before;
}
