using System.Runtime.CompilerServices;
using Google.Protobuf;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests.Mvcc;

public sealed class ReaderMemoryTests
{
    /// <summary>An answer holds its reader while it waits for a slow client, and no memory account counts what the reader keeps.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_keeps_no_copy_of_a_value_that_it_has_read(bool isByKey)
    {
        TracedEngine engine = WriterHarness.With("a", WriterHarness.Large).Engine;
        using var view = new CopyingView(engine.OpenView());
        var reader = new CommittedKeyValues(view, currentRevision: 2, compactRevision: 0, new KeyCounts(0));
        Assert.InRange(ReadLength(reader, engine.Pairs(KeyLayout.Current)[0].Value, isByKey), ValueReference.MinValueBytes, int.MaxValue);

        GC.Collect();
        Assert.False(Assert.Single(view.Buffers).IsAlive);
        GC.KeepAlive(reader);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int ReadLength(CommittedKeyValues reader, byte[] reference, bool isByKey) =>
        isByKey ? reader.Current(ByteString.CopyFromUtf8("a"), withValue: true)!.Value.Length : reader.Resolve(reference).Length;

    /// <summary>Copies values into the caller's buffer, as RocksDB's view does.</summary>
    private sealed class CopyingView(IEngineView view) : IEngineView
    {
        public List<WeakReference> Buffers { get; } = [];

        public byte[]? Get(ReadOnlySpan<byte> key) => view.Get(key);

        public ReadOnlySpan<byte> Get(scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer)
        {
            buffer = [.. view.Get(key)!];
            Buffers.Add(new WeakReference(buffer));
            return buffer;
        }

        public IEngineIterator OpenIterator() => view.OpenIterator();

        public IEngineView ForLongWalk() => this;

        public void Dispose() => view.Dispose();
    }
}
