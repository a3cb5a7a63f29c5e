using System.Text;

namespace Veche.Cli.Tests.Client;

/// <summary>Lines as they come, for whoever waits for some number of them.</summary>
internal sealed class Lines : TextWriter
{
    private readonly Lock _lock = new();
    private readonly List<string> _lines = [];
    private readonly StringBuilder _line = new();
    private readonly List<(int Count, TaskCompletionSource Reached)> _waiting = [];
    private string? _end;

    public override Encoding Encoding => Encoding.UTF8;

    public IReadOnlyList<string> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _lines];
            }
        }
    }

    public Task HasAsync(int count)
    {
        lock (_lock)
        {
            var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add((count, reached));
            Tell();
            return reached.Task;
        }
    }

    /// <summary>No more lines will come. A wait for more fails with this text.</summary>
    public void End(string text)
    {
        lock (_lock)
        {
            _end = text;
            Tell();
        }
    }

    public override void Write(char value)
    {
        lock (_lock)
        {
            if (value != '\n')
            {
                _line.Append(value);
                return;
            }

            _lines.Add(_line.ToString().TrimEnd('\r'));
            _line.Clear();
            Tell();
        }
    }

    private void Tell()
    {
        foreach ((int count, TaskCompletionSource reached) in _waiting)
        {
            if (_lines.Count >= count)
            {
                reached.TrySetResult();
            }
            else if (_end is not null)
            {
                reached.TrySetException(new InvalidOperationException($"Only {_lines.Count} of {count} lines came. {_end}"));
            }
        }
    }
}
