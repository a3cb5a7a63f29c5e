using Veche.Log;

namespace Veche.Pages;

/// <summary>
/// The pages of a large transaction, in a temporary file. They have checksums too, so that a bad disk under the writer reaches no other member.
/// </summary>
internal sealed class SpilledPages(IDisk disk, long number) : IDisposable
{
    private const string Prefix = "scratch-";

    private readonly IDiskFile _file = disk.Open($"{Prefix}{number}");
    private readonly Dictionary<int, PageRef> _pages = [];

    public IEnumerable<int> Pages => _pages.Keys;

    public static void DeleteAll(IDisk disk)
    {
        foreach (string name in disk.List().Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            disk.Delete(name);
        }
    }

    public void Write(int page, ReadOnlySpan<byte> content)
    {
        var stored = new PageRef(_pages.TryGetValue(page, out PageRef earlier) ? earlier.Slot : _pages.Count + 1, Checksum.Crc32C(content));
        _file.Write(stored.Offset, content);
        _pages[page] = stored;
    }

    public bool TryRead(int page, Span<byte> content) => _pages.TryGetValue(page, out PageRef stored)
        && (_file.Read(stored.Offset, content) == Page.Bytes && Checksum.Crc32C(content) == stored.Checksum
            ? true
            : throw new IOException("the transaction's temporary file is damaged; check the disk"));

    public void Dispose()
    {
        _file.Dispose();
        disk.Delete($"{Prefix}{number}");
    }
}
