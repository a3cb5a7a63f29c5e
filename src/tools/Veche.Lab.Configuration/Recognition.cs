using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration;

/// <summary>Tells which program some files are for: by their settings, or else by their names.</summary>
internal static class Recognition
{
    private const string Choices = "kafka, postgresql, mongodb, redis, zookeeper, cassandra, etcd or veche";

    public static Dialect Of(IEnumerable<Source> sources, SourceFiles files, string howToName)
    {
        Dialect[][] each = [.. sources.Select(source => Candidates(source, files)).Where(static found => found.Length > 0)];
        return Dialect.All.Where(dialect => each.All(found => found.Contains(dialect))).ToArray() switch
        {
            [var only] => only,
            _ when each.Length == 0 => throw new LabException($"cannot tell which system this configures; name it {howToName}: {Choices}"),
            _ => throw new LabException(
                $"this configures {string.Join(" and ", each.SelectMany(static found => found).Distinct().Select(NameOf))}; "
                + $"give the files of one system, and name it {howToName}"),
        };
    }

    /// <summary>The documents of a source that are for this program. A file of another would otherwise be judged as all defaults.</summary>
    public static Document[] DocumentsFor(Dialect dialect, Source source, SourceFiles files)
    {
        if (Candidates(source, files) is [var other, ..] found && !found.Contains(dialect))
        {
            throw new LabException($"{source.Name} configures {NameOf(other)}, not {NameOf(dialect)}; check it separately");
        }

        Document[] all = source.Read(dialect.Lines, files);
        Document[] documents = [.. all.Where(document => dialect.Recognizes(document) || !IsEmbedded(document))];
        return documents.Length > 0
            ? [.. documents, .. all.Where(dialect.IsUnreadServer).Take(1).Select(Unread)]
            : throw new LabException(
                $"{source.Name} has no service that can be judged: Compose is read for Kafka, etcd and Veche; give the program's own file");
    }

    private static string NameOf(Dialect dialect) => dialect is EtcdDialect ? "etcd" : dialect.Systems[0];

    private static Document Unread(Document service) => new(
        service.Name,
        [service.Entries[0] with { Notation = Notation.Unread, Name = "this server is not read from Compose; give its own file and the connection string" }]);

    private static bool IsEmbedded(Document document) => document is { IsService: true } or { Entries: [{ Notation: Notation.Uri }, ..] };

    private static Dialect[] Candidates(Source source, SourceFiles files)
    {
        Document[] documents = source.Read(Notation.Property, files);
        Dialect[] known = [.. Dialect.All.Where(dialect => documents.Any(dialect.Recognizes))];

        // Beside a database, etcd is likely to be only its coordination service.
        if (known is [] or [EtcdDialect])
        {
            known = [.. Dialect.All.Where(dialect => documents.Any(dialect.IsUnreadServer)), .. known];
        }

        return known.Length > 0 ? known : [.. Dialect.All.Where(dialect => dialect.RecognizesName(source.Name))];
    }
}
