namespace Veche.Drills;

/// <summary>Writes lines in order and in the background, so that a terminal that is closed or stopped, or a full pipe, never holds up an undo.</summary>
internal sealed class Narrator(TextWriter terminal)
{
    private readonly Lock _lock = new();
    private Task _written = Task.CompletedTask;
    private bool _isGone;

    public void Say(string line)
    {
        lock (_lock)
        {
            _written = _written.ContinueWith(_ => Write(line), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }

    public Task FlushAsync()
    {
        lock (_lock)
        {
            return _written;
        }
    }

    private void Write(string line)
    {
        try
        {
            (_isGone ? TextWriter.Null : terminal).WriteLine(line);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _isGone = true;
        }
    }
}
