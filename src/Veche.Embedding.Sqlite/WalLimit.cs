using System.Diagnostics;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Bounds the write-ahead log. SQLite begins it anew only when no read uses it, and reads that overlap leave no such moment. So beyond a size, new reads wait
/// for the running ones. Commands go on meanwhile. Thread-safe.
/// </summary>
internal sealed class WalLimit(string path)
{
    public const long MaxBytes = 32 << 20;

    /// <summary>Held by the read that waits. Other new reads queue behind it.</summary>
    private readonly Lock _gate = new();
    private readonly object _counts = new();
    private int _reads;
    private int _images;
    private long _bytes;

    /// <summary>After a read that was too long to wait for, the log may double before the next attempt.</summary>
    private long _limitBytes = MaxBytes;

    /// <summary>The longest read that has ended since none was running.</summary>
    private TimeSpan _longestRead;

    /// <summary>Measures the reads.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The least wait. Twice the longest of the overlapping reads is added, so those of any length are outlasted, and one that never ends costs little.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(1);

    public bool IsWaiting { get; private set; }

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>A snapshot or a comparison may take minutes, and ends by itself.</summary>
    public bool IsExceeded => Bytes > Volatile.Read(ref _limitBytes) && Volatile.Read(ref _images) == 0;

    /// <summary>Call it after each commit.</summary>
    public void Measure()
    {
        Volatile.Write(ref _bytes, new FileInfo(path) is { Exists: true } file ? file.Length : 0);
        if (Bytes <= MaxBytes)
        {
            Volatile.Write(ref _limitBytes, MaxBytes);
        }
    }

    /// <summary>Returns the time, for <see cref="EndRead"/>.</summary>
    public long BeginRead(bool isImage)
    {
        lock (_counts)
        {
            (isImage ? ref _images : ref _reads)++;
            return Time.GetTimestamp();
        }
    }

    public void EndRead(bool isImage, long begunAt)
    {
        lock (_counts)
        {
            (isImage ? ref _images : ref _reads)--;
            TimeSpan took = isImage ? TimeSpan.Zero : Time.GetElapsedTime(begunAt);
            _longestRead = _reads == 0 ? TimeSpan.Zero : took > _longestRead ? took : _longestRead;
            Monitor.PulseAll(_counts);
        }
    }

    /// <param name="truncate">Empties the log unless it is in use, and calls <see cref="Measure"/>.</param>
    public void Enforce(Action truncate)
    {
        using Lock.Scope first = _gate.EnterScope();
        var waited = Stopwatch.StartNew();

        // A read may have passed the gate just before, and begin after the wait.
        for (int attempt = 0; attempt < 2 && IsExceeded && WaitForReads(waited); attempt++)
        {
            truncate();
        }

        if (IsExceeded)
        {
            Volatile.Write(ref _limitBytes, 2 * Bytes);
        }
    }

    private bool WaitForReads(Stopwatch waited)
    {
        lock (_counts)
        {
            IsWaiting = true;
            while (_reads > 0 && Patience + (2 * _longestRead) - waited.Elapsed is { Ticks: > 0 } left)
            {
                Monitor.Wait(_counts, left);
            }

            IsWaiting = false;
            return _reads == 0;
        }
    }
}
