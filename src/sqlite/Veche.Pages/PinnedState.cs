using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Pages;

/// <summary>A state whose pages stay readable until it is disposed of: for a reader, a snapshot or a comparison.</summary>
internal sealed class PinnedState(PageStore store, LinkedListNode<PageState> pin) : IStateImage, IHashedImage
{
    /// <summary>16 MiB for each comparison, so that a large database is compared as often as a small one.</summary>
    private const int ScrubbedPages = 4096;

    public PageState State => pin.Value;

    public LogPosition Applied => State.Applied;

    /// <summary>Reads what <see cref="WriteTo"/> wrote into free slots.</summary>
    public static PageState Load(Stream image, SlotFile slots)
    {
        byte[] content = new byte[Page.Bytes];
        return StateCodec.Read(image, (_, checksum) =>
        {
            image.ReadExactly(content);
            PageRef stored = slots.Add(content, Checksum.Crc32C(content));
            return stored.Checksum == checksum ? stored : throw new InvalidDataException("A page of the snapshot is damaged.");
        });
    }

    /// <inheritdoc cref="SlotFile.Read"/>
    public void Read(int page, Span<byte> content) => store.Read(page, State.Pages[page], content);

    public void WriteTo(Stream destination)
    {
        byte[] content = new byte[Page.Bytes];
        StateCodec.Write(destination, State, (writer, page, stored) =>
        {
            store.Read(page, stored, content);
            writer.Write(content);
        });
    }

    public Dictionary<string, ulong> HashParts(CancellationToken cancellationToken)
    {
        Scrub(cancellationToken);
        return new()
        {
            [$"{Capabilities.State}/turn"] = Hash(StateCodec.FieldsOf(State)),
            [$"{Capabilities.State}/pages"] = Hash(State.Pages.Except(PageMap.Empty).Concat(State.Staged.Except(State.Pages))
                .Select(static entry => ((long)entry.Page << 32) | entry.Stored.Checksum)),
        };
    }

    public void Dispose() => store.Unpin(pin);

    private static ulong Hash(IEnumerable<long> values) => values.Aggregate(1UL, static (hash, value) => StateDigest.Mix(hash + (ulong)value));

    /// <summary>Finds damage in pages that no query reads. Each process begins elsewhere, so frequent restarts leave no part out.</summary>
    private void Scrub(CancellationToken cancellationToken)
    {
        Span<byte> content = stackalloc byte[Page.Bytes];
        int count = Page.CountFor(State.Length);
        int page = store.NextScrubbedPage ?? (int)(StateDigest.Mix((ulong)Applied.Index) % Page.MaxCount);
        for (int i = 0; i < Math.Min(count, ScrubbedPages); i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            page %= count;
            Read(page++, content);
        }

        store.NextScrubbedPage = page;
    }
}
