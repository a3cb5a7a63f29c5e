using Google.Protobuf;
using Veche.Cli.Client;
using Veche.Cli.Keys;
using Veche.Remote;

namespace Veche.Cli.Undo;

/// <summary>Commands for a shell that reach the same cluster as this run. They hold no password.</summary>
internal sealed class UndoAdvice(ClientContext context)
{
    public string Resume(string plan) => $"veche undo --resume {Word(plan)}{ConnectionArguments()}";

    public string TakeBack(long first, long last, KeyRange keys, bool includesLocks)
    {
        string points = first == last ? $"--revision {first}" : $"--to-revision {first - 1} --through-revision {last}";
        return $"veche undo {points}{(includesLocks ? " --include-locks" : null)}{ConnectionArguments()} {ArgumentsOf(keys)}";
    }

    public string TakeBack(string receipt, bool includesLocks) =>
        $"veche undo --take-back {Word(receipt)}{(includesLocks ? " --include-locks" : null)}{ConnectionArguments()}";

    private static string Word(string text) => Word(ByteString.CopyFromUtf8(text));

    private static string Word(ByteString bytes) =>
        Texts.Utf8(bytes) == Texts.Safe(bytes) ? Texts.Quote(bytes) : $"$'{string.Concat(bytes.Select(static value => $"\\x{value:x2}"))}'";

    private static string ArgumentsOf(KeyRange keys)
    {
        string key = (keys.Key.Span is [(byte)'-', ..] || keys.End.Span is [(byte)'-', ..] ? "-- " : null) + Word(keys.Key);
        return keys == KeyRange.All ? "--prefix ''"
            : keys.End.IsEmpty ? key
            : keys == KeyRange.Of(keys.Key, null, prefix: true, fromKey: false) ? $"--prefix {key}"
            : keys.End == KeyRange.All.End ? $"--from-key {key}"
            : $"{key} {Word(keys.End)}";
    }

    private string ConnectionArguments()
    {
        static string? File(string option, string? path) => path is null ? null : $" {option} {Word(Path.GetFullPath(path))}";
        ConnectionSettings settings = context.Connection.Settings;
        IEnumerable<string> endpoints = settings.Endpoints.Select(static url =>
            Word(new Uri(url).GetComponents(UriComponents.Scheme | UriComponents.HostAndPort, UriFormat.UriEscaped)));

        // A user from the environment may have its password there, which --user would hide.
        return $" --endpoints {string.Join(',', endpoints)}"
            + File("--cacert", settings.AuthorityFile) + File("--cert", settings.CertificateFile) + File("--key", settings.KeyFile)
            + (settings.SkipVerification ? " --insecure-skip-tls-verify" : null)
            + (context.Parsed.GetValue(ConnectionOptions.User) is null ? null : $" --user {Word(settings.User!)}");
    }
}
