using System.Runtime.InteropServices;
using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Engine;

/// <summary>Calls into RocksDB give back what they allocate, which no collector would. The native heap is the process's, so these tests run alone.</summary>
[Collection(nameof(RocksMemoryTests))]
[CollectionDefinition(nameof(RocksMemoryTests), DisableParallelization = true)]
public sealed class RocksMemoryTests : IDisposable
{
    private readonly ScratchDatabase _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Views_iterators_and_look_ups_leave_no_native_memory()
    {
        _scratch.Flush("a b", valueBytes: 10);
        AssertNoGrowth(30, () => _scratch.Read(static view =>
        {
            byte[] buffer = [];
            view.Get("a"u8);
            view.Get("a"u8, ref buffer);
            view.GetMany("abc"u8, 1, static (_, _) => { });
            using IEngineIterator destroyed = view.OpenIterator("a"u8, "z"u8), spare = view.OpenIterator("a"u8, "z"u8);
            _ = destroyed.SkippedDeletions;
        }));
    }

    [Fact]
    public void Failed_reads_leave_no_native_memory()
    {
        _scratch.Files.Write([ScratchDatabase.Run("a"), ScratchDatabase.Run("b c", StoreFiles.Noise(1, (int)RocksSizes.BlockBytes))]);
        _scratch.Damage();
        _scratch.Read(view => AssertNoGrowth(30, () => Assert.Throws<StateDamagedException>(() => view.GetMany("ab"u8, 1, static (_, _) => { }))));
    }

    [Fact]
    public void Options_and_lists_of_files_leave_no_native_memory() => AssertNoGrowth(20, () =>
    {
        new TableFiles(_scratch.Database, _scratch.Location, _scratch.Health).Dispose();
        FileRanges.FirstKeys(_scratch.Database, KeyLayout.History);
        _scratch.Database.Compact(range: null, _scratch.Health);
    });

    [Fact]
    public void An_engine_that_is_closed_or_fails_to_open_leaves_no_native_memory()
    {
        string damaged = Directory.CreateDirectory(Path.Combine(_scratch.Location, "damaged")).FullName;
        File.WriteAllText(Path.Combine(damaged, "CURRENT"), "nonsense");
        AssertNoGrowth(5, () =>
        {
            Assert.Throws<StateDamagedException>(() => new RocksEngine(damaged, isOnlyRead: true));
            using var engine = new RocksEngine(_scratch.Location, isOnlyRead: true);
        });
    }

    [Fact]
    public void A_flush_that_is_refused_leaves_no_native_memory()
    {
        using var engine = new RocksEngine(_scratch.Location, isOnlyRead: true);
        engine.Batch.Put("c"u8, []);
        engine.Commit();
        AssertNoGrowth(2, () => Assert.Throws<IOException>(engine.Flush));
    }

    /// <summary>A leak takes 32 bytes a call or more in every round. The runtime's own allocations come and go, so three quiet rounds suffice.</summary>
    private static void AssertNoGrowth(int calls, Action call)
    {
        Assert.SkipUnless(NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "mallinfo2", out _), "Needs glibc 2.33 for mallinfo2.");
        long[] growth = new long[21];
        for (int round = 0; round < growth.Length; round++)
        {
            long before = HeapInfo().UsedBytes;
            for (int i = 0; i < calls; i++)
            {
                call();
            }

            growth[round] = HeapInfo().UsedBytes - before;
        }

        Assert.True(growth.Order().ElementAt(2) < 16 * calls, $"The rounds took {string.Join(", ", growth)} bytes.");
    }

    [DllImport("libc", EntryPoint = "mallinfo2")]
    private static extern Heap HeapInfo();

    /// <summary>The field <c>uordblks</c> of glibc's <c>struct mallinfo2</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 80)]
    private readonly record struct Heap([field: FieldOffset(56)] long UsedBytes);
}
