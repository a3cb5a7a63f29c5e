using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Veche.Cli.Memory;

namespace Veche.Cli.Tests.Memory;

public sealed class NativeHeapTests
{
    /// <summary>The size of OpenSSL's buffers for a connection.</summary>
    private const int BlockBytes = 16 << 10;

    [Fact]
    public async Task Free_blocks_between_used_ones_go_back_to_the_system_after_full_collections()
    {
        Platform.NeedsLinux("it tests glibc's allocator");
        NativeHeap.TrimAfterCollections();
        for (int round = 0; round < 2; round++)
        {
            nint[] blocks = [.. Enumerable.Range(0, 8192).Select(static _ => Marshal.AllocHGlobal(BlockBytes))];
            Array.ForEach(blocks, static block => Marshal.WriteByte(block, BlockBytes / 2, 1));
            nint[] freed = [.. blocks.Where(static (_, index) => index % 2 == 0)];
            Array.ForEach(freed, Marshal.FreeHGlobal);
            long nextMs = 0;
            await UntilAsync(() =>
            {
                // A collection stops the other tests of this process.
                if (Environment.TickCount64 >= nextMs)
                {
                    GC.Collect();
                    nextMs = Environment.TickCount64 + 1000;
                }

                return CountResident(freed) < freed.Length / 2;
            });
            Array.ForEach([.. blocks.Except(freed)], Marshal.FreeHGlobal);
        }
    }

    private static int CountResident(nint[] blocks)
    {
        using SafeFileHandle pages = File.OpenHandle("/proc/self/pagemap");
        byte[] entry = new byte[sizeof(long)];
        return blocks.Count(block =>
            RandomAccess.Read(pages, entry, (block + (BlockBytes / 2L)) / Environment.SystemPageSize * entry.Length) == entry.Length
            && BitConverter.ToInt64(entry) < 0);
    }
}
