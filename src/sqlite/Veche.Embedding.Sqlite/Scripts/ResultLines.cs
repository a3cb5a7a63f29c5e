using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite.Scripts;

/// <summary>
/// A script's results as lines of JSON: <c>{"columns":[…]}</c> before each result, an array for each row, and at last <c>{"changes":N}</c> or
/// <c>{"error":"…"}</c>. Its calls block while the client is behind.
/// </summary>
/// <param name="destination">Gets the lines.</param>
/// <param name="holdsBack">Nothing is sent before the end: rows are not confirmed before their commit, and a slow client must not keep the write turn.</param>
/// <param name="cancellationToken">The client is gone.</param>
internal sealed class ResultLines(Stream destination, bool holdsBack, CancellationToken cancellationToken) : IDisposable
{
    private const int SendBytes = 32 << 10;
    private const int MaxHeldBytes = 16 << 20;
    private const int MaxDelayMs = 100;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Stopwatch _sinceSent = Stopwatch.StartNew();

    public bool HasSent { get; private set; }

    private Utf8JsonWriter Json => field ??= new Utf8JsonWriter(_buffer);

    public void Columns(sqlite3_stmt statement)
    {
        Json.WriteStartObject();
        Json.WriteStartArray("columns");
        for (int i = 0; i < sqlite3_column_count(statement); i++)
        {
            Json.WriteStringValue(sqlite3_column_name(statement, i).utf8_to_string());
        }

        Json.WriteEndArray();
        Json.WriteEndObject();
        EndLine();
    }

    /// <exception cref="InvalidDataException">Too much is held back.</exception>
    public void Row(sqlite3_stmt statement)
    {
        Json.WriteStartArray();
        for (int i = 0, count = sqlite3_column_count(statement); i < count; i++)
        {
            WriteValue(statement, i);
        }

        Json.WriteEndArray();
        EndLine();
        if (holdsBack && _buffer.WrittenCount > MaxHeldBytes)
        {
            throw new InvalidDataException($"a script that writes may return at most {MaxHeldBytes >> 20} MiB. Run this query in one that only reads");
        }

        SendIfDue();
    }

    /// <summary>Also called while a statement computes, so that rows do not wait for the next one.</summary>
    public void SendIfDue()
    {
        if (!holdsBack && (_buffer.WrittenCount >= SendBytes || (_buffer.WrittenCount > 0 && _sinceSent.ElapsedMilliseconds >= MaxDelayMs)))
        {
            Send();
        }
    }

    public void End(long changes) => End(() => Json.WriteNumber("changes", changes));

    public void Fail(string error) => End(() => Json.WriteString("error", error));

    public void Dispose() => Json.Dispose();

    /// <summary>A real number keeps its point, and infinity is written as SQLite writes it in JSON.</summary>
    private static string TextOf(double value) => double.IsInfinity(value) ? value > 0 ? "9e999" : "-9e999"
        : value.ToString(CultureInfo.InvariantCulture) is var text && text.AsSpan().ContainsAny('.', 'E') ? text
        : text + ".0";

    private void WriteValue(sqlite3_stmt statement, int column)
    {
        switch (sqlite3_column_type(statement, column))
        {
            case SQLITE_INTEGER:
                Json.WriteNumberValue(sqlite3_column_int64(statement, column));
                break;
            case SQLITE_FLOAT:
                Json.WriteRawValue(TextOf(sqlite3_column_double(statement, column)));
                break;
            case SQLITE_TEXT:
                Json.WriteStringValue(sqlite3_column_text(statement, column).utf8_to_string());
                break;
            case SQLITE_BLOB:
                Json.WriteStartObject();
                Json.WriteBase64String("base64", sqlite3_column_blob(statement, column));
                Json.WriteEndObject();
                break;
            default:
                Json.WriteNullValue();
                break;
        }
    }

    private void End(Action writeProperty)
    {
        Json.WriteStartObject();
        writeProperty();
        Json.WriteEndObject();
        EndLine();
        Send();
    }

    private void EndLine()
    {
        Json.Flush();
        Json.Reset();
        _buffer.Write("\n"u8);
    }

    /// <summary>The body of an HTTP response refuses synchronous writes.</summary>
    private void Send()
    {
        HasSent = true;
        destination.WriteAsync(_buffer.WrittenMemory, cancellationToken).AsTask().GetAwaiter().GetResult();
        destination.FlushAsync(cancellationToken).GetAwaiter().GetResult();
        _buffer.ResetWrittenCount();
        _sinceSent.Restart();
    }
}
