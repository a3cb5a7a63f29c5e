using System.Buffers;
using System.Collections.Immutable;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Pages.Tests;

/// <summary>Generated commands, readers, checkpoints, power losses, snapshots and tidying, against <see cref="PageModel"/>.</summary>
public sealed class PageStoreModelTests
{
    /// <summary>On both sides of the boundaries of the map's leaves and branches.</summary>
    private static readonly int[] PageNumbers = [0, 1, 2, 3, 4, 5, 127, 128, 129, 300, 16_383, 16_384];

    private readonly List<(Committed Entry, PageModel After)> _log = [];
    private readonly List<(PinnedState Pin, PageModel Seen)> _readers = [];
    private MemoryDisk _disk = new(canCrash: true);
    private PageStore _store = null!;
    private Random _random = null!;
    private long _durableIndex;
    private long _erasedIndex;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    private PageModel Model => ModelAt(_log.Count);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_store_and_its_readers_agree_with_the_model(int seed)
    {
        (_random, _store) = (new Random(seed), new PageStore(_disk, minGarbagePages: seed));
        Action[] rare = [Checkpoint, LosePower, MoveToAnotherMember, Tidy, Erase, OpenReader, OpenReader, CloseReader];
        for (int step = 0; step < 250; step++)
        {
            (_random.Next(4) == 0 ? Pick(rare) : ApplyBatch)();
            Assert.Equal((_log.Count, _durableIndex, _erasedIndex), (_store.Applied.Index, _store.DurableIndex, _store.ErasedIndex));
            Assert.Equal(_readers.Select(static reader => reader.Pin.Applied.Index).Append(_durableIndex).Min(), _store.OldestPinnedIndex);
            AssertHolds(Model, _store.State);
            _readers.ForEach(reader => AssertHolds(reader.Seen, reader.Pin.State));
        }

        Assert.InRange(Model.Turn, 10, long.MaxValue);
        Assert.Null(_store.Damage);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_view_is_a_file_of_its_own_over_the_state_that_it_began_with(int seed)
    {
        (_random, _store) = (new Random(seed), new PageStore(_disk));
        byte[] first = Noise(5 * Page.Bytes);
        Append(Command(PageCommand.Request(default)), Model.Request(default));
        Append(Step(Enumerable.Range(0, 5).ToDictionary(page => page, page => first.AsSpan(page * Page.Bytes, Page.Bytes).ToArray()), first.Length));
        Apply(0);
        var view = new FileView(_store, _store.Pin()) { MaxPagesInMemory = 1 + (seed % 4) };
        List<byte> file = [.. first];
        HashSet<int> written = [];
        for (int step = 0; step < 200; step++)
        {
            (int offset, int length) = (Near(_random.Next(file.Count + 1), file.Count), Near(_random.Next(2 * Page.Bytes), 2 * Page.Bytes));
            if (_random.Next(20) == 0)
            {
                view.DiscardWrites();
                (file, written) = ([.. first], []);
            }
            else if (_random.Next(2) == 0)
            {
                byte[] bytes = Noise(length);
                view.Write(offset, bytes);
                file.RemoveRange(offset, Math.Min(length, file.Count - offset));
                file.InsertRange(offset, bytes);
                written.UnionWith(Enumerable.Range(offset, length).Select(static at => at / Page.Bytes));
            }
            else
            {
                byte[] read = Noise(length), expected = [.. file.Skip(offset).Take(length)];
                Assert.Equal(expected.Length, view.Read(offset, read));
                Assert.True(read.AsSpan().SequenceEqual([.. expected, .. new byte[length - expected.Length]]));
            }

            Assert.Equal((file.Count, file.Count - first.Length, written.Count > 0), (view.Length, view.Growth, view.IsChanged));
            Assert.Equal(written.Order(), view.WrittenPages.Order());
            Assert.Equal((written.Count > view.MaxPagesInMemory, view.HasSpilled), (view.HasSpilled, _disk.List().Any(static name => name.StartsWith('s'))));
        }

        List<byte> copy = [];
        view.CopyTo(part => copy.AddRange(part));
        Assert.True(copy.SequenceEqual(file));
        Assert.Throws<IOException>(() => view.Write(Page.MaxFileBytes, [1]));
        view.Write(Page.MaxFileBytes - 1, [1]);
        _store.Flush();
        view.Dispose();
        Assert.DoesNotContain(_disk.List(), static name => name.StartsWith('s'));
        AssertHolds(Model, _store.State);

        int Near(int number, int max) => _random.Next(2) == 0 ? number : Math.Clamp((number / Page.Bytes * Page.Bytes) + _random.Next(-1, 2), 0, max);
    }

    private PageModel ModelAt(long index) => index == 0 ? new PageModel() : _log[(int)index - 1].After;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private byte[] Noise(int length)
    {
        byte[] bytes = new byte[length];
        _random.NextBytes(bytes);
        return bytes;
    }

    private void AssertHolds(PageModel model, PageState state)
    {
        Assert.Equal(model.Fields, PageModel.FieldsOf(state));
        Assert.Equal([.. model.EndedTurns.TakeLast(2), model.Steps], Enumerable.Range(-2, 3).Select(back => state.Turn + back).Where(static turn => turn >= 0)
            .Select(turn => state.StepsOf(turn) ?? -1));
        byte[] content = new byte[Page.Bytes];
        foreach (int page in PageNumbers)
        {
            foreach ((ImmutableDictionary<int, byte[]> pages, PageMap map) in new[] { (model.Pages, state.Pages), (model.Staged, state.Staged) })
            {
                _store.Read(page, map[page], content);
                Assert.True(content.AsSpan().SequenceEqual(PageModel.PageOf(pages, page)), $"page {page} at entry {state.Applied.Index}");
            }
        }
    }

    private Committed Command(ReadOnlyMemory<byte> data, EntryKind kind = EntryKind.Command) =>
        new(new LogPosition(_log.Count + 1, 7), kind, data, WantsResult: false);

    private void Append(Committed entry, PageModel after) => _log.Add((entry, after));

    private void Append((Committed Entry, PageModel After) step) => _log.Add(step);

    private (Committed Entry, PageModel After) Step(Dictionary<int, byte[]> written, long length, StepEffects effects = StepEffects.Commit)
    {
        var patches = new ArrayBufferWriter<byte>();
        foreach ((int page, byte[] content) in written)
        {
            PagePatch.Write(patches, page, PageModel.PageOf(Model.Staged, page), content);
        }

        long version = Model.Version.Number + _random.Next(2);
        return (Command(PageCommand.Step(Model.Turn, Model.Steps, effects, version, length, patches.WrittenSpan)),
            Model.Writers.IsEmpty ? Model : Model.Step(written, effects, version, length));
    }

    private byte[] Changed(int page)
    {
        byte[] content = _random.Next(8) == 0 ? new byte[Page.Bytes] : [.. PageModel.PageOf(Model.Staged, page)];
        for (int runs = _random.Next(4); runs > 0; runs--)
        {
            int start = Pick(0, Page.Bytes - _random.Next(1, 20), _random.Next(Page.Bytes));
            _random.NextBytes(content.AsSpan(start, Math.Min(Pick(1, 7, 8, 9, 300), Page.Bytes - start)));
        }

        return content;
    }

    private void AppendAny()
    {
        (PageModel model, long term) = (Model, Pick(7, 7, 6, 8));
        (long turn, long steps) = _random.Next(3) > 0 ? (model.Turn, model.Steps) : (model.Turn + Pick(-1, 0, 1), model.Steps + Pick(-1, 0, 1));
        bool isParent = !model.Writers.IsEmpty && (turn, steps) == (model.Turn, model.Steps);
        var writer = new WriterId(new MemberId((ulong)_random.Next(1, 3)), _random.Next(2));
        switch (_random.Next(12))
        {
            case < 3:
                Append(Command(PageCommand.Request(writer)), model.Request(writer));
                break;
            case 3:
                Append(Command(PageCommand.Revoke(turn, steps, term)), isParent && term == 7 ? model.EndTurn() : model);
                break;
            case 4:
                // No command, a foreign one, and one that is cut short.
                Append(Pick(Command(PageCommand.Request(writer), EntryKind.NoOp), Command(Noise(30)), Command(PageCommand.Request(writer)[..^1])), model);
                break;
            case 5:
                // A file that is too long, or an empty patch of a page that cannot exist, fails the commit.
                (long length, byte[] patch) = Pick(
                    (Page.MaxFileBytes + 1, Array.Empty<byte>()),
                    (0, [.. BitConverter.GetBytes(Pick(-1, Page.MaxCount)), .. BitConverter.GetBytes(Checksum.Crc32C(new byte[Page.Bytes])), 0, 0, 0, 0]));
                Append(Command(PageCommand.Step(turn, steps, StepEffects.Commit, 1, length, patch)), isParent ? model.EndTurn() : model);
                break;
            case 6 when !isParent:
                Append(Command(PageCommand.Step(turn, steps, StepEffects.Commit | StepEffects.Release, 99, 1, [])), model);
                break;
            default:
                Append(Step(
                    Enumerable.Range(0, _random.Next(5)).Select(_ => Pick(PageNumbers)).Distinct().ToDictionary(page => page, Changed),
                    (Pick(5, 129, 301, 16_385, 16_385) * (long)Page.Bytes) - Pick(0, 1, Page.Bytes - 1, Page.Bytes),
                    Pick(StepEffects.None, StepEffects.Commit, StepEffects.Commit, StepEffects.Commit | StepEffects.Erase)
                        | Pick(StepEffects.None, StepEffects.None, StepEffects.Release, StepEffects.Release | StepEffects.Requeue)));
                break;
        }
    }

    private void ApplyBatch()
    {
        int from = _log.Count;
        for (int count = _random.Next(1, 4); count > 0; count--)
        {
            AppendAny();
        }

        Apply(from);
    }

    private void Apply(int from)
    {
        var batch = new ApplyBatch();
        _log[from..].ForEach(logged => batch.Add(logged.Entry));
        if (batch.Count > 0)
        {
            _store.Apply(batch);
        }

        bool erases = _log[from..].Exists(static logged => PageCommand.EffectsOf(logged.Entry.Data.Span).HasFlag(StepEffects.Erase));
        _erasedIndex = erases ? _log.Count : _erasedIndex;
    }

    private void Checkpoint()
    {
        _store.Flush();
        _durableIndex = _log.Count;
    }

    private void LosePower()
    {
        _readers.Clear();
        _disk = _disk.Crash(() => _random.Next(2) == 0);
        _store = new PageStore(_disk, minGarbagePages: 2);
        Assert.Equal(_durableIndex, _store.Applied.Index);
        AssertHolds(ModelAt(_durableIndex), _store.State);
        _erasedIndex = _durableIndex;
        Apply((int)_durableIndex);
    }

    /// <summary>The other member has slots of its own, and the same hashes. An earlier state that differs has other hashes.</summary>
    private void MoveToAnotherMember()
    {
        using var image = new MemoryStream();
        using var captured = (PinnedState)_store.Capture();
        captured.WriteTo(image);
        Dictionary<string, ulong> hashes = captured.HashParts(default);
        foreach ((PinnedState pin, PageModel seen) in _readers)
        {
            bool hasSamePages = PageNumbers.All(page => PageModel.PageOf(seen.Pages, page).SequenceEqual(PageModel.PageOf(Model.Pages, page))
                && PageModel.PageOf(seen.Staged, page).SequenceEqual(PageModel.PageOf(Model.Staged, page)));
            Assert.Equal([pin.Applied == captured.Applied, hasSamePages], pin.HashParts(default).Select(part => hashes[part.Key] == part.Value));
        }

        _readers.Clear();
        _store = new PageStore(_disk = new MemoryDisk(canCrash: true), minGarbagePages: 3);
        _store.Restore(new MemoryStream(image.ToArray()), captured.Applied);
        _durableIndex = _erasedIndex = _log.Count;
        using PinnedState restored = _store.Pin();
        Assert.Equal(hashes, restored.HashParts(default));
    }

    /// <summary>Commands are applied between the slices.</summary>
    private void Tidy()
    {
        _store.BeginTidying(Pick(Tidying.Move, Tidying.Clear));
        while (_store.NeedsTidying)
        {
            _store.Tidy();
            ApplyBatch();
        }
    }

    /// <summary>Without readers and after a checkpoint, the file has the current pages and nothing else.</summary>
    private void Erase()
    {
        _readers.ForEach(static reader => reader.Pin.Dispose());
        _readers.Clear();
        Checkpoint();
        _store.BeginTidying(Tidying.Clear);
        while (_store.NeedsTidying)
        {
            _store.Tidy();
        }

        static SortedSet<string> Contents(IEnumerable<byte[]> pages) =>
            [.. pages.Where(static page => page.AsSpan().ContainsAnyExcept((byte)0)).Select(Convert.ToBase64String)];
        byte[][] slots = [.. _disk.ReadAll(PageStore.SlotsName).Chunk(Page.Bytes)];
        Assert.True(Contents(slots).SetEquals(Contents(Model.Pages.Values.Concat(Model.Staged.Values))));
        Assert.True(slots is [] || slots[^1].AsSpan().ContainsAnyExcept((byte)0));
    }

    private void OpenReader() => _readers.Add((_store.Pin(), Model));

    private void CloseReader()
    {
        if (_readers.Count > 0)
        {
            int number = _random.Next(_readers.Count);
            _readers[number].Pin.Dispose();
            _readers.RemoveAt(number);
        }
    }
}
