using System.Diagnostics;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>Finds out where an exception would go. Slow, and asked only after a failure.</summary>
internal static class Callers
{
    /// <summary>When a reader is disposed of, Microsoft.Data.Sqlite runs the command's remaining statements, and discards their exceptions.</summary>
    public static bool HideErrors() => Methods()
        .Where(static method => method.DeclaringTypeName == typeof(SqliteDataReader).FullName)
        .SkipWhile(static method => method.Name != nameof(SqliteDataReader.NextResult))
        .Any(static method => method.Name == nameof(SqliteDataReader.Dispose));

    /// <summary>An exception would end the process. Also true in a program that was compiled without the names of its methods.</summary>
    public static bool IsFinalizer() => Methods() is var methods && (methods.Count == 0 || methods.Exists(static method => method.Name == "Finalize"));

    private static List<DiagnosticMethodInfo> Methods() => [.. new StackTrace().GetFrames().Select(DiagnosticMethodInfo.Create).OfType<DiagnosticMethodInfo>()];
}
