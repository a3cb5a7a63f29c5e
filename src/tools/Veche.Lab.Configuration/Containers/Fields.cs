using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>The entries below one key of a YAML document, by their paths from there.</summary>
internal sealed class Fields(IReadOnlyList<Entry> entries, int prefixLength = 0)
{
    public IReadOnlyList<Entry> Entries => entries;

    /// <summary>Each named by its path from here.</summary>
    public IEnumerable<Entry> Settings => entries.Select(entry => entry with { Section = entry.Path[..(prefixLength - 1)], Name = PathOf(entry) });

    public Entry? this[string path] => entries.LastOrDefault(entry => PathOf(entry) == path);

    public Fields Under(string path) =>
        new([.. entries.Where(entry => PathOf(entry).StartsWith(path + '.', StringComparison.Ordinal))], prefixLength + path.Length + 1);

    public Fields[] Items(string path) =>
    [
        .. from entry in entries
           let own = PathOf(entry)
           where own.StartsWith(path + '[', StringComparison.Ordinal)
           group entry by own.IndexOf(']', path.Length) is >= 0 and var end ? own[..(end + 1)] : own into item
           select new Fields([.. item], prefixLength + item.Key.Length + 1),
    ];

    /// <summary>The items of a list of plain values.</summary>
    public IEnumerable<Entry> Words(string path) => Items(path).Select(static item => item.Entries[0]);

    private string PathOf(Entry entry) => entry.Path is var path && path.Length > prefixLength ? path[prefixLength..] : string.Empty;
}
