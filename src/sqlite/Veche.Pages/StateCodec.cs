using System.Text;
using Veche.Log;
using Veche.Raft;

namespace Veche.Pages;

/// <summary>
/// A state as bytes, for checkpoints and snapshots: <c>vechepgs</c>, the format, the fields, the committed pages, and the staged pages that differ. Each list
/// of pages ends with -1. A page is its number, its checksum, and then its slot in a checkpoint or its content in a snapshot.
/// </summary>
internal static class StateCodec
{
    private const int Format = 1;

    public static ReadOnlySpan<byte> Magic => "vechepgs"u8;

    public static void Write(Stream destination, PageState state, Action<BinaryWriter, int, PageRef> writePage)
    {
        using var writer = new BinaryWriter(destination, Encoding.UTF8, leaveOpen: true);
        writer.Write(Magic);
        writer.Write(Format);
        foreach (long field in FieldsOf(state))
        {
            writer.Write(field);
        }

        WritePages(state.Pages, PageMap.Empty);
        WritePages(state.Staged, state.Pages);

        void WritePages(PageMap map, PageMap known)
        {
            foreach ((int page, PageRef stored) in map.Except(known))
            {
                writer.Write(page);
                writer.Write(stored.Checksum);
                writePage(writer, page, stored);
            }

            writer.Write(-1);
        }
    }

    /// <summary>All of a state but its pages.</summary>
    public static long[] FieldsOf(PageState state) =>
    [
        state.Applied.Index, state.Applied.Term, state.Turn, state.Steps, state.Version.Turn, state.Version.Number, state.Length,
        state.Writers.Length, .. state.Writers.SelectMany(static writer => new[] { (long)writer.Member.Value, writer.Process }),
        state.EndedTurns.Count, .. state.EndedTurns,
    ];

    /// <exception cref="InvalidDataException">These are not the bytes of a state.</exception>
    /// <exception cref="NewerFormatException">A later version wrote them.</exception>
    public static PageState Read(Stream source, Func<BinaryReader, uint, PageRef> readPage)
    {
        using var reader = new BinaryReader(source, Encoding.UTF8, leaveOpen: true);
        if (!Magic.SequenceEqual(reader.ReadBytes(Magic.Length)))
        {
            throw new InvalidDataException("This snapshot or backup is of another kind of state machine. Export a plain SQLite file there, and import it.");
        }

        if (reader.ReadInt32() != Format)
        {
            throw new NewerFormatException("The database was written by a later version of Veche. Upgrade this member.");
        }

        var state = new PageState
        {
            Applied = new LogPosition(reader.ReadInt64(), reader.ReadInt64()),
            Turn = reader.ReadInt64(),
            Steps = reader.ReadInt64(),
            Version = new FileVersion(reader.ReadInt64(), reader.ReadInt64()),
            Length = AtMost(Page.MaxFileBytes, reader.ReadInt64()),
            Writers = [.. ReadList(PageState.MaxWriters, () => new WriterId(new MemberId(reader.ReadUInt64()), reader.ReadInt64()))],
            EndedTurns = [.. ReadList(PageState.MaxEndedTurns, reader.ReadInt64)],
            Pages = PageMap.Empty.With(ReadPages()),
        };
        return state with { Staged = state.Pages.With(ReadPages()) };

        List<T> ReadList<T>(int maxCount, Func<T> read) => [.. Enumerable.Range(0, (int)AtMost(maxCount, reader.ReadInt64())).Select(_ => read())];

        IEnumerable<(int, PageRef)> ReadPages()
        {
            for (int page; (page = reader.ReadInt32()) != -1;)
            {
                yield return ((int)AtMost(Page.MaxCount - 1, page), readPage(reader, reader.ReadUInt32()));
            }
        }
    }

    private static long AtMost(long max, long value) =>
        value >= 0 && value <= max ? value : throw new InvalidDataException($"The state is damaged: {value} is not between 0 and {max}.");
}
