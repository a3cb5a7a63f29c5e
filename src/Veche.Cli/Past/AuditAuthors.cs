using System.Text.Json;
using Veche.Remote;
using Veche.Server.Audit;

namespace Veche.Cli.Past;

/// <summary>What an audit trail says of the entry that made a revision. The line was written at <c>WrittenMs</c>, so the revision is not younger.</summary>
internal sealed record Author(long Revision, string? User, bool IsCluster, long WrittenMs);

/// <summary>Finds the authors of ascending revisions, in one pass over an audit trail.</summary>
internal sealed class AuditAuthors(string directory, ulong cluster) : IDisposable
{
    private readonly IEnumerator<Author> _authors = Read(directory, cluster).GetEnumerator();
    private Author? _current;

    public bool HasFoundAny { get; private set; }

    public Author? Of(long revision)
    {
        try
        {
            while ((_current?.Revision ?? 0) < revision && _authors.MoveNext())
            {
                _current = _authors.Current;
            }

            HasFoundAny |= _current?.Revision == revision;
            return _current?.Revision == revision ? _current : null;
        }
        catch (Exception exception) when (exception is AuditDamagedException or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Refused, $"{exception.Message}. Name the trail of one of this cluster's members, or leave out --audit-dir");
        }
    }

    public void Dispose() => _authors.Dispose();

    private static IEnumerable<Author> Read(string directory, ulong cluster)
    {
        // A line has the revision after its entry, also when that changed nothing. So it names an author only if the revision before it is known.
        long? before = null;
        foreach (AuditLine line in AuditReader.Read(directory))
        {
            if (line.Kind == AuditLineKind.Head && line.Owner.Cluster.TrimStart('0') != Texts.Id(cluster))
            {
                throw new IOException($"{directory} has the trail of another cluster");
            }

            using JsonDocument document = JsonDocument.Parse(line.Content);
            JsonElement entry = document.RootElement;
            if (line.Kind == AuditLineKind.Head || (line.Kind == AuditLineKind.Entry && entry.GetProperty("kind").GetString() is "no_op" or "configuration"))
            {
                continue;
            }

            if (line.Revision is { } revision && revision == before + 1)
            {
                string? user = entry.TryGetProperty("user", out JsonElement name) ? name.GetString() : null;
                yield return new Author(revision, user, entry.TryGetProperty("by_cluster", out _), line.Time.ToUnixTimeMilliseconds());
            }

            before = line.Revision;
        }
    }
}
