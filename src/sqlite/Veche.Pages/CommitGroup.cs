using System.Buffers;
using System.Collections.Immutable;

namespace Veche.Pages;

/// <summary>Consecutive transactions of one member that commit together. A page that several of them change is logged once.</summary>
/// <param name="exclusive">The view of a transaction that is alone in the group, and on which none is built. Its pages are read from there.</param>
internal sealed class CommitGroup(FileView? exclusive)
{
    private int[]? _order;
    private int _encoded;

    public List<WriteTicket> Tickets { get; } = [];

    public ImmutableDictionary<int, byte[]> Pages { get; private set; } = ImmutableDictionary<int, byte[]>.Empty;

    public FileVersion Version { get; private set; }

    public long Length { get; private set; }

    /// <summary>Of all its transactions together.</summary>
    public StepEffects Effects { get; private set; }

    public bool IsExclusive => exclusive is not null;

    /// <summary>Another transaction may join.</summary>
    public bool IsOpen => _order is null && !IsExclusive;

    public void Add(WriteTicket ticket, FileView view)
    {
        Tickets.Add(ticket);
        Effects |= ticket.Effects;
        (Version, Length) = (view.Version, view.Length);
        Pages = IsExclusive ? Pages : Pages.SetItems(view.Written);
    }

    /// <summary>Writes the patches of the next fragment, against the state that the group follows. True for the last fragment.</summary>
    public bool EncodeNext(IBufferWriter<byte> patches, PinnedState parent, int maxPages)
    {
        _order ??= [.. (exclusive?.WrittenPages ?? Pages.Keys).Where(page => page < Page.CountFor(Length)).Order()];
        Span<byte> before = stackalloc byte[Page.Bytes];
        Span<byte> after = stackalloc byte[Page.Bytes];
        for (int end = Math.Min(_order.Length, _encoded + maxPages); _encoded < end; _encoded++)
        {
            int page = _order[_encoded];
            parent.Read(page, before);
            exclusive?.ReadPage(page, after);
            PagePatch.Write(patches, page, before, IsExclusive ? after : Pages[page]);
        }

        return _encoded == _order.Length;
    }
}
