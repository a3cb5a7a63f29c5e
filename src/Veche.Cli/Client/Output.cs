using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Spectre.Console;

namespace Veche.Cli.Client;

/// <summary>In which form answers are written.</summary>
internal enum OutputFormat
{
    Table,
    Json,
    Plain,
}

/// <summary>Where answers go.</summary>
internal sealed class Output(TextWriter writer, OutputFormat format)
{
    public OutputFormat Format => format;

    public static bool IsTerminal(TextWriter writer) => ReferenceEquals(writer, System.Console.Out) && !System.Console.IsOutputRedirected;

    public void WriteLine(string line) => writer.WriteLine(line);

    /// <summary>One line of JSON; what is null is left out.</summary>
    public void WriteJson<T>(T value, JsonTypeInfo<T> shape) => writer.WriteLine(JsonSerializer.Serialize(value, shape));

    /// <summary>The bytes as they are, and a line end.</summary>
    public void WriteRaw(ByteString bytes)
    {
        if (ReferenceEquals(writer, System.Console.Out))
        {
            writer.Flush();
            using Stream stream = System.Console.OpenStandardOutput();
            stream.Write(bytes.Span);
            stream.WriteByte((byte)'\n');
        }
        else
        {
            writer.WriteLine(bytes.ToStringUtf8());
        }
    }

    /// <summary>Columns of the terminal. Elsewhere lines are as long as they need to be.</summary>
    public int Width => Console().Profile.Width;

    /// <param name="columns">Their names.</param>
    /// <param name="rows">Plain text.</param>
    /// <param name="expendable">Columns that may be left out in a narrow terminal, the first one first; others wrap.</param>
    public void WriteTable(IEnumerable<string> columns, IEnumerable<IEnumerable<string>> rows, params IReadOnlyList<string> expendable) =>
        Write(FittingTable.Of([.. columns], rows.Select(static row => (string[])[.. row.Select(Cell)]), expendable, Width));

    public void Write(FittingTable table)
    {
        Console().Write(table.Table);
        if (table.LeftOut.Count > 0)
        {
            writer.WriteLine($"too narrow for: {string.Join(", ", table.LeftOut)} (-o json has all)");
        }
    }

    private static string Cell(string text) => Markup.Escape(string.Join('\n', text.Split('\n').Select(SafeText.Escape)));

    private IAnsiConsole Console()
    {
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(writer),
            Ansi = IsTerminal(writer) ? AnsiSupport.Detect : AnsiSupport.No
        });
        if (!IsTerminal(writer))
        {
            // Nobody's window: lines as long as they need to be.
            console.Profile.Width = 10_000;
        }

        return console;
    }
}
