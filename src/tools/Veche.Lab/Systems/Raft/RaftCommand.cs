using System.Text;
using Veche.Lab.Clients;
using Veche.Raft;

namespace Veche.Lab.Systems.Raft;

/// <summary>A client's write as bytes in the log: key and value, and for a compare-and-set what must be there. None of them has a space.</summary>
internal static class RaftCommand
{
    private const string Absent = "-";
    private const string Present = "=";

    public static byte[] Encode(Request request)
    {
        string condition = request.Kind != RequestKind.CompareAndSet ? string.Empty : request.Expected is { } expected ? $" {Present}{expected}" : $" {Absent}";
        return Encoding.UTF8.GetBytes($"{request.Key} {request.Value}{condition}");
    }

    public static LogRecord Decode(Entry entry)
    {
        string[] parts = Encoding.UTF8.GetString(entry.Data.Span).Split(' ');
        return new LogRecord(
            entry.Term, parts[0], parts[1], parts.Length == 2 ? null : new Expectation(parts[2] == Absent ? null : parts[2][Present.Length..]));
    }
}
