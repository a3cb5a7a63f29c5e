namespace Veche.Pages;

/// <summary>The unit in which the file is stored and changed. It need not be the page size of the database in the file.</summary>
internal static class Page
{
    public const int Bytes = 4096;
    public const int MaxCount = 1 << 26;
    public const long MaxFileBytes = (long)MaxCount * Bytes;

    public static int CountFor(long length) => (int)((length + Bytes - 1) / Bytes);
}

/// <summary>Where a page is in a local file, counted from 1, and its CRC-32C. The default is a page of zeros, which is not stored.</summary>
internal readonly record struct PageRef(int Slot, uint Checksum)
{
    public long Offset => (Slot - 1L) * Page.Bytes;
}
