using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>A rollback journal. It serves savepoints and rollbacks, and need not survive a crash.</summary>
internal sealed class Journal(DatabaseHandle database) : IVfsFile
{
    private readonly FileView _content = new(database.Member.Store, pinned: null);

    public DatabaseHandle Database => database;

    public long Length
    {
        get => _content.Length;
        set => _content.Length = value;
    }

    public int Read(long offset, Span<byte> destination) => _content.Read(offset, destination);

    public void Write(long offset, ReadOnlySpan<byte> source) => _content.Write(offset, source);

    public void Dispose() => _content.Dispose();
}
