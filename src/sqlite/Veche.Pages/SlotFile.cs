using System.Collections;
using Veche.Log;
using Veche.Replica;

namespace Veche.Pages;

/// <summary>
/// The file that holds the pages of all versions. A new page goes to the lowest free slot, and only <see cref="Collect"/> frees slots. One thread adds and
/// collects; any thread reads and syncs.
/// </summary>
internal sealed class SlotFile(IDiskFile file, int minGarbagePages) : IDisposable
{
    private const int MaxGarbagePages = 16_384;

    private BitArray _used = new(1);
    private int _lastAdded;
    private int _addsUntilCollection;

    public long Length => file.Length;

    public bool IsCollectionDue => _addsUntilCollection <= 0;

    /// <exception cref="StateDamagedException">The page is unreadable, or not what was written.</exception>
    public void Read(PageRef stored, Span<byte> content)
    {
        if (stored == default)
        {
            content.Clear();
            return;
        }

        try
        {
            if (file.Read(stored.Offset, content) != Page.Bytes || Checksum.Crc32C(content) != stored.Checksum)
            {
                throw new IOException("its checksum is wrong");
            }
        }
        catch (IOException exception)
        {
            throw new StateDamagedException(
                $"the page at offset {stored.Offset} of the file '{PageStore.SlotsName}' is damaged: {exception.Message}", exception);
        }
    }

    /// <summary>The first free slot after one. Those through the last that <see cref="Add"/> has taken are not free.</summary>
    public int FreeAfter(int slot)
    {
        for (slot = Math.Max(slot, _lastAdded) + 1; slot < _used.Length && _used[slot];)
        {
            slot++;
        }

        return slot;
    }

    public PageRef Add(ReadOnlySpan<byte> content, uint checksum)
    {
        if (!content.ContainsAnyExcept((byte)0))
        {
            return default;
        }

        _lastAdded = FreeAfter(_lastAdded);
        _addsUntilCollection--;
        var stored = new PageRef(_lastAdded, checksum);
        file.Write(stored.Offset, content);
        return stored;
    }

    /// <summary>Overwrites a free slot with zeros. False when it lies beyond the file's end.</summary>
    public bool TryClear(int slot)
    {
        Span<byte> content = stackalloc byte[Page.Bytes];
        long offset = new PageRef(slot, 0).Offset;
        int length = file.Read(offset, content);
        if (content[..length].ContainsAnyExcept((byte)0))
        {
            content.Clear();
            file.Write(offset, content[..length]);
        }

        return length > 0;
    }

    /// <summary>Frees every slot that none of these states uses, and gives a long free end of the file back, or any if it <paramref name="trims"/>.</summary>
    public void Collect(IEnumerable<PageState> live, bool trims)
    {
        var used = new BitArray(1) { [0] = true };
        PageMap marked = PageMap.Empty;
        foreach (PageState state in live)
        {
            state.Pages.Mark(used, marked);
            state.Staged.Mark(used, state.Pages);
            marked = state.Pages;
        }

        int last = used.Length - 1;
        while (!used[last])
        {
            last--;
        }

        // A collection visits every page, so a larger file has them less often.
        (_used, _lastAdded, _addsUntilCollection) = (used, 0, Math.Clamp(last / 16, minGarbagePages, MaxGarbagePages));
        if (file.Length > (last + (trims ? 0 : 4L * _addsUntilCollection)) * Page.Bytes)
        {
            file.Truncate((long)last * Page.Bytes);
        }
    }

    public void Sync() => file.Sync();

    public void Dispose() => file.Dispose();
}
