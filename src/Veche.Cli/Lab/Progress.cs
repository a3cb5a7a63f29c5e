using System.Diagnostics;

namespace Veche.Cli.Lab;

/// <summary>Says on the error stream how far long work is: in a terminal on one line, elsewhere now and then.</summary>
internal sealed class Progress(string what, int? total) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(Console.IsErrorRedirected ? 10 : 0.2);

    private readonly Lock _lock = new();
    private long _shown = Stopwatch.GetTimestamp();
    private int _done;

    /// <summary>One more is done.</summary>
    public void Next()
    {
        lock (_lock)
        {
            _done++;
            if (Stopwatch.GetElapsedTime(_shown) >= Interval)
            {
                _shown = Stopwatch.GetTimestamp();
                string count = total is null ? $"{_done} {what}" : $"{_done} of {total} {what}";
                Console.Error.Write(Console.IsErrorRedirected ? $"{count}\n" : $"\r{count} ");
            }
        }
    }

    public void Dispose()
    {
        if (!Console.IsErrorRedirected)
        {
            Console.Error.Write("\r\u001b[K");
        }
    }
}
