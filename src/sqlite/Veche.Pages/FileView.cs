using System.Collections.Immutable;

namespace Veche.Pages;

/// <summary>
/// The file as one transaction sees it: its own writes, over this member's unconfirmed commits, over a pinned state. Without a state it is a temporary file.
/// Bytes that were skipped when the file grew are unspecified. Not thread-safe.
/// </summary>
internal sealed class FileView : IDisposable
{
    private readonly PageStore _store;
    private readonly PinnedState? _pinned;
    private readonly ImmutableDictionary<int, byte[]>[] _unconfirmed;
    private readonly long _firstLength;
    private SpilledPages? _spilled;

    /// <param name="store">Has the temporary files.</param>
    /// <param name="pinned">Is disposed of with the view.</param>
    /// <param name="unconfirmed">Oldest first.</param>
    public FileView(PageStore store, PinnedState? pinned, params IReadOnlyList<CommitGroup> unconfirmed)
    {
        (_store, _pinned) = (store, pinned);
        _unconfirmed = unconfirmed.Count == 0 ? [] : [.. unconfirmed.Select(static group => group.Pages)];
        (Version, Length) = unconfirmed is [.., var last] ? (last.Version, last.Length) : (pinned?.State.Version ?? default, pinned?.State.Length ?? 0);
        _firstLength = Length;
    }

    /// <summary>Further written pages go to a temporary file.</summary>
    public int MaxPagesInMemory { get; init; } = 1024;

    /// <summary>What the view began with, and after its commit what it has made.</summary>
    public FileVersion Version { get; set; }

    public long Length { get; set; }

    /// <summary>The written pages that are in memory.</summary>
    public Dictionary<int, byte[]> Written { get; } = [];

    public IEnumerable<int> WrittenPages => Written.Keys.Concat(_spilled?.Pages ?? []);

    public bool IsChanged => Written.Count > 0 || Length != _firstLength;

    /// <summary>Negative when the file has shrunk.</summary>
    public long Growth => Length - _firstLength;

    public bool HasSpilled => _spilled is not null;

    /// <summary>Returns how many bytes the file has there, and clears the rest.</summary>
    public int Read(long offset, Span<byte> destination)
    {
        int count = (int)Math.Clamp(Length - offset, 0, destination.Length);
        destination[count..].Clear();
        for (int done = 0; done < count;)
        {
            (int page, int start, int length) = Locate(offset + done, count - done);
            if (length == Page.Bytes)
            {
                ReadPage(page, destination.Slice(done, length));
            }
            else
            {
                ReadPart(page, start, destination.Slice(done, length));
            }

            done += length;
        }

        return count;
    }

    /// <summary>Passes the whole file on, in order. A part is valid only during its call.</summary>
    public void CopyTo(Action<ReadOnlySpan<byte>> write)
    {
        byte[] buffer = new byte[16 * Page.Bytes];
        for (long offset = 0; offset < Length; offset += buffer.Length)
        {
            write(buffer.AsSpan(0, Read(offset, buffer)));
        }
    }

    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        if (offset + source.Length > Page.MaxFileBytes)
        {
            throw new IOException($"the database would exceed its limit of {Page.MaxFileBytes >> 30} GiB");
        }

        for (int done = 0; done < source.Length;)
        {
            (int page, int start, int length) = Locate(offset + done, source.Length - done);
            WritePart(page, start, source.Slice(done, length));
            done += length;
        }

        Length = Math.Max(Length, offset + source.Length);
    }

    public void ReadPage(int page, Span<byte> content)
    {
        if (!Written.TryGetValue(page, out byte[]? found) && _spilled?.TryRead(page, content) == true)
        {
            return;
        }

        for (int i = _unconfirmed.Length - 1; found is null && i >= 0; i--)
        {
            _unconfirmed[i].TryGetValue(page, out found);
        }

        if (found is not null)
        {
            found.CopyTo(content);
        }
        else
        {
            _store.Read(page, _pinned?.State.Pages[page] ?? default, content);
        }
    }

    public void DiscardWrites()
    {
        Written.Clear();
        Length = _firstLength;
        using SpilledPages? spilled = _spilled;
        _spilled = null;
    }

    public void Dispose()
    {
        _pinned?.Dispose();
        DiscardWrites();
    }

    private static (int Page, int Start, int Length) Locate(long offset, int maxLength) =>
        ((int)(offset / Page.Bytes), (int)(offset % Page.Bytes), Math.Min(maxLength, Page.Bytes - (int)(offset % Page.Bytes)));

    private void ReadPart(int page, int start, Span<byte> destination)
    {
        Span<byte> content = stackalloc byte[Page.Bytes];
        ReadPage(page, content);
        content.Slice(start, destination.Length).CopyTo(destination);
    }

    private void WritePart(int page, int start, ReadOnlySpan<byte> source)
    {
        if (Written.TryGetValue(page, out byte[]? written))
        {
            source.CopyTo(written.AsSpan(start));
            return;
        }

        Span<byte> content = stackalloc byte[Page.Bytes];
        if (source.Length < Page.Bytes)
        {
            ReadPage(page, content);
        }

        source.CopyTo(content[start..]);
        if (Written.Count < MaxPagesInMemory)
        {
            Written.Add(page, content.ToArray());
        }
        else
        {
            (_spilled ??= _store.CreateScratch()).Write(page, content);
        }
    }
}
