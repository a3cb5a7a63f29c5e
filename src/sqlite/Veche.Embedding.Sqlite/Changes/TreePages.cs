using System.Runtime.InteropServices;
using Veche.Pages;

namespace Veche.Embedding.Sqlite.Changes;

/// <summary>
/// Knows which pages the watched b-trees have, in one version of the file and under one schema. A tree whose pages are all unchanged has the same rows. So
/// no change is missed, whatever made it: a statement, a trigger, a cascade or a blob. Not thread-safe.
/// </summary>
internal sealed class TreePages(BTreeFormat format)
{
    private readonly List<Place> _places = [];
    private readonly List<PageLink> _links = [];
    private readonly byte[] _content = new byte[format.PageBytes];
    private readonly byte[] _other = new byte[format.PageBytes];

    /// <summary>Reads all pages of a tree, unless it is known.</summary>
    public void Add(FileView file, int root)
    {
        if (PlaceOf(root).Root != root)
        {
            Attach(file, root, dirty: [], reached: null);
        }
    }

    /// <summary>Moves on to a later version, and returns the roots of the trees that have changed. It reads only changed pages and those above them.</summary>
    /// <param name="before">The version that is known.</param>
    /// <param name="after">The later one.</param>
    /// <param name="blocks">The units of <see cref="Page.Bytes"/> that may differ.</param>
    public HashSet<int> Advance(FileView before, FileView after, IEnumerable<int> blocks)
    {
        HashSet<int> dirty = [];
        HashSet<int> roots = [];
        foreach (int changed in blocks.SelectMany(PagesIn)
            .Where(page => PlaceOf(page).Root != 0 && !Read(before, page, _other).SequenceEqual(Read(after, page, _content))))
        {
            roots.Add(_places[changed].Root);
            for (int page = changed; page != 0 && dirty.Add(page);)
            {
                page = _places[page].Parent;
            }
        }

        // All new pages first: one may have gone from one tree to another.
        Dictionary<int, bool> reached = [];
        foreach (int root in roots)
        {
            Attach(after, root, dirty, reached);
        }

        foreach (int root in roots)
        {
            Detach(before, root, reached);
        }

        return roots;
    }

    /// <summary>
    /// Notes the pages of a tree, down to those that have kept all below them. <paramref name="reached"/> gets each page, and whether it has.
    /// </summary>
    private void Attach(FileView file, int root, HashSet<int> dirty, Dictionary<int, bool>? reached)
    {
        CollectionsMarshal.SetCount(_places, Math.Max(_places.Count, (int)(file.Length / format.PageBytes) + 1));
        Stack<(PageLink Link, int Parent)> pending = new([(new PageLink(root, IsOverflow: false), 0)]);
        while (pending.TryPop(out (PageLink Link, int Parent) next))
        {
            (int page, bool isOverflow) = next.Link;
            bool isKept = !dirty.Remove(page) && _places[page].Root == root && _places[page].IsOverflow == isOverflow;
            _places[page] = new Place(root, next.Parent, isOverflow);
            reached?[page] = isKept;
            if (!isKept)
            {
                format.FindLinks(Read(file, page, _content), isOverflow, _links);
                _links.ForEach(link => pending.Push((link, page)));
            }
        }
    }

    /// <summary>Forgets the pages that a tree has lost.</summary>
    private void Detach(FileView before, int root, Dictionary<int, bool> reached)
    {
        Stack<PageLink> pending = new([new PageLink(root, IsOverflow: false)]);
        while (pending.TryPop(out PageLink next))
        {
            if (!reached.TryGetValue(next.Page, out bool isKept))
            {
                _places[next.Page] = default;
            }

            if (!isKept)
            {
                // So that even a damaged tree with a cycle is read once.
                reached[next.Page] = true;
                format.FindLinks(Read(before, next.Page, _content), next.IsOverflow, _links);
                _links.ForEach(pending.Push);
            }
        }
    }

    private Place PlaceOf(int page) => page < _places.Count ? _places[page] : default;

    private IEnumerable<int> PagesIn(int block) => format.PageBytes == 0
        ? []
        : Enumerable.Range((int)((long)block * Page.Bytes / format.PageBytes) + 1, Math.Max(1, Page.Bytes / format.PageBytes));

    private ReadOnlySpan<byte> Read(FileView file, int page, byte[] buffer)
    {
        file.Read((page - 1L) * format.PageBytes, buffer);
        return buffer;
    }

    /// <summary>The default is a page of no watched tree.</summary>
    private readonly record struct Place(int Root, int Parent, bool IsOverflow);
}
