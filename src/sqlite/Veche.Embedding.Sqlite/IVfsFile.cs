namespace Veche.Embedding.Sqlite;

/// <summary>A database or its journal, as one connection has it open.</summary>
internal interface IVfsFile : IDisposable
{
    DatabaseHandle Database { get; }

    long Length { get; set; }

    /// <summary>Returns how many bytes the file has there, and clears the rest.</summary>
    int Read(long offset, Span<byte> destination);

    void Write(long offset, ReadOnlySpan<byte> source);
}
