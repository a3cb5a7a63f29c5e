using System.Globalization;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Hosting.Archiving;
using Veche.Remote;

namespace Veche.Cli.Past;

/// <summary>A change as JSON. It was made between the two times; one that is not known is left out.</summary>
internal sealed record ChangeShape(long Revision, string Type, string? NotBefore, string? NotAfter, string? User, bool? ByCluster, KeyShape? Kv, KeyShape? Previous);

/// <summary>Writes changes, the oldest first, with what is known of their times and users.</summary>
internal sealed class HistoryOutput(Output output, RevisionTimes? times, AuditAuthors? authors)
{
    private const int MaxValueChars = 60;

    public void Write(Event change, long? byMs)
    {
        long revision = change.Kv.ModRevision;
        Author? author = authors?.Of(revision);
        (long? from, long? to) = times?.Of(revision) ?? (null, byMs);
        if (author?.WrittenMs is { } written && written < (to ?? long.MaxValue) && written >= (from ?? 0))
        {
            to = written;
        }

        bool isPut = change.Type == Event.Types.EventType.Put;
        string type = isPut ? "put" : "delete";
        if (output.Format == OutputFormat.Json)
        {
            bool? byCluster = author is { IsCluster: true } ? true : null;
            output.WriteJson(
                new ChangeShape(revision, type, Time(from), Time(to), author?.User, byCluster, KeyShape.Of(change.Kv), KeyShape.Of(change.PrevKv)),
                OutputJson.Lines.ChangeShape);
            return;
        }

        string user = author is { IsCluster: true } ? "(cluster)" : SafeText.Name(author?.User);
        string key = Texts.Safe(change.Kv.Key), value = Texts.Safe((isPut ? change.Kv : change.PrevKv)?.Value ?? ByteString.Empty);
        if (output.Format == OutputFormat.Plain)
        {
            output.WriteLine(string.Join('\t', Texts.Number(revision), When(from, to), user, type, key, value));
            return;
        }

        value = value.Length > MaxValueChars ? value[..(char.IsLowSurrogate(value[MaxValueChars]) ? MaxValueChars - 1 : MaxValueChars)] + "..." : value;
        string what = isPut ? $"put  {key} = {value}" : $"del  {key}{(change.PrevKv is null ? null : $"  (was: {value})")}";
        output.WriteLine($"{Texts.Number(revision),8}  {When(from, to),-32}  {(authors is null ? null : $"{user,-12}  ")}{what}");
    }

    private static string? Time(long? ms) => ms is { } known ? ArchiveReader.Text(known) : null;

    private static string When(long? from, long? to) => (from, to) switch
    {
        ({ } first, { } last) =>
            string.Create(CultureInfo.InvariantCulture, $"{Time((first + last) / 2)} ±{Math.Ceiling((last - first + 1) / 200.0) / 10:0.#}s"),
        (null, not null) => $"by {Time(to)}",
        (not null, null) => $"after {Time(from)}",
        _ => "time unknown",
    };
}
