using Veche.Cli.Lab.Configuration.Dialects;
using Veche.Cli.Lab.Configuration.Syntax;
using Veche.Lab;

namespace Veche.Cli.Lab.Configuration;

/// <summary>Tells which program some files are for: by their settings, or else by their names.</summary>
internal static class Recognition
{
    private const string Choices = "kafka, postgresql, mongodb, redis, zookeeper, cassandra, etcd or veche";

    public static Dialect Of(IEnumerable<Source> sources, SourceFiles files)
    {
        Dialect[][] each = [.. sources.Select(source => Candidates(source, files)).Where(static found => found.Length > 0)];
        return Dialect.All.Where(dialect => each.All(found => found.Contains(dialect))).ToArray() switch
        {
            [var only] => only,
            _ when each.Length == 0 => throw new LabException($"cannot tell which system this configures; name it with --system: {Choices}"),
            _ => throw new LabException(
                $"this configures {string.Join(" and ", each.SelectMany(static found => found).Distinct().Select(static dialect => dialect.Systems[0]))}; "
                + "give the files of one system, and name it with --system"),
        };
    }

    /// <summary>The documents of a source that are for this program. A file of another would otherwise be judged as all defaults.</summary>
    public static Document[] DocumentsFor(Dialect dialect, Source source, SourceFiles files)
    {
        if (Candidates(source, files) is [var other, ..] found && !found.Contains(dialect))
        {
            throw new LabException($"{source.Name} configures {other.Systems[0]}, not {dialect.Systems[0]}; check it separately");
        }

        Document[] documents = [.. source.Read(dialect.Lines, files).Where(document => dialect.Recognizes(document) || !IsEmbedded(document))];
        return documents.Length > 0
            ? documents
            : throw new LabException(
                $"{source.Name} has no service that can be judged: Compose is read for Kafka, etcd and Veche; give the program's own file");
    }

    private static bool IsEmbedded(Document document) => document is { IsService: true } or { Entries: [{ Notation: Notation.Uri }, ..] };

    private static Dialect[] Candidates(Source source, SourceFiles files)
    {
        Document[] documents = source.Read(Notation.Property, files);
        Dialect[] known = [.. Dialect.All.Where(dialect => documents.Any(dialect.Recognizes))];
        return known.Length > 0 ? known : [.. Dialect.All.Where(dialect => dialect.RecognizesName(source.Name))];
    }
}
