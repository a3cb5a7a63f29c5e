using System.Collections;

namespace Veche.Pages;

/// <summary>An immutable map from page numbers to slots: a tree of three levels, whose versions share unchanged nodes. It takes 8 bytes a page.</summary>
internal sealed class PageMap
{
    private const int Fan = 128;

    private static readonly PageRef[] EmptyLeaf = new PageRef[Fan];
    private static readonly PageRef[][] EmptyBranch = [.. Enumerable.Repeat(EmptyLeaf, Fan)];

    private readonly PageRef[][][] _branches;

    private PageMap(PageRef[][][] branches) => _branches = branches;

    public static PageMap Empty { get; } = new([]);

    public PageRef this[int page] => LeafOf(page)[page % Fan];

    public PageMap With(IEnumerable<(int Page, PageRef Stored)> changes)
    {
        List<PageRef[][]> branches = [.. _branches];
        foreach ((int page, PageRef stored) in changes)
        {
            (int branch, int leaf) = Math.DivRem(page / Fan, Fan);
            while (branches.Count <= branch)
            {
                branches.Add(EmptyBranch);
            }

            if (branches[branch] == BranchOf(page))
            {
                branches[branch] = [.. branches[branch]];
            }

            if (branches[branch][leaf] == LeafOf(page))
            {
                branches[branch][leaf] = [.. branches[branch][leaf]];
            }

            branches[branch][leaf][page % Fan] = stored;
        }

        return new PageMap([.. branches]);
    }

    public PageMap Truncate(int count) => With(Except(Empty, count).Select(static entry => (entry.Page, default(PageRef))));

    /// <summary>This map's entries that differ from another's, in order.</summary>
    public IEnumerable<(int Page, PageRef Stored)> Except(PageMap other, int firstPage = 0)
    {
        int end = Math.Max(_branches.Length, other._branches.Length) * Fan * Fan;
        for (int first = firstPage / Fan * Fan; first < end; first += Fan)
        {
            (PageRef[] own, PageRef[] others) = (LeafOf(first), other.LeafOf(first));
            for (int i = Math.Max(0, firstPage - first); own != others && i < Fan; i++)
            {
                if (own[i] != others[i])
                {
                    yield return (first + i, own[i]);
                }
            }
        }
    }

    /// <summary>Sets the bit of each slot in use, apart from those that it shares with a map that is marked already.</summary>
    public void Mark(BitArray used, PageMap marked)
    {
        foreach ((_, PageRef stored) in Except(marked))
        {
            if (stored.Slot >= used.Length)
            {
                used.Length = 2 * stored.Slot;
            }

            used[stored.Slot] = true;
        }
    }

    private PageRef[][] BranchOf(int page) => page / (Fan * Fan) < _branches.Length ? _branches[page / (Fan * Fan)] : EmptyBranch;

    private PageRef[] LeafOf(int page) => BranchOf(page)[page / Fan % Fan];
}
