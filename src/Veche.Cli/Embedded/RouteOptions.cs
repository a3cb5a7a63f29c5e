using System.CommandLine;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Embedded;

/// <summary>The options of the commands that call an embedded member's routes for operators.</summary>
internal static class RouteOptions
{
    public const string UrlDescription = "The prefix that an application gives MapReplica, such as https://shop.example/replica.";

    private const string HeaderVariable = "VECHE_HEADER";

    public static readonly Option<string[]> Header = new("--header", "-H")
    {
        Description = $"'Name: value' for the application's authorization. Repeatable. {HeaderVariable} keeps one out of the list of processes."
    };

    public static readonly Option<bool> AllowHttp = new("--allow-http") { Description = "Send headers and data without TLS to another machine." };

    /// <exception cref="CommandFailedException">A value cannot be used. No message quotes one, since it may be secret.</exception>
    public static ReplicaRouteClient Connect(ParseResult parsed, string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https")
            || $"{url.UserInfo}{url.Query}{url.Fragment}".Length > 0)
        {
            throw Usage("the URL should look like https://shop.example/replica, without a user or a query");
        }

        if (url.Scheme == "http" && !url.IsLoopback && !parsed.GetValue(AllowHttp))
        {
            throw Usage($"anyone on the way to {url.Host} could read the headers and the data. Use https, or on a trusted network {AllowHttp.Name}");
        }

        string[] headers = parsed.GetValue(Header) is [_, ..] given ? given : Environment.GetEnvironmentVariable(HeaderVariable) is [_, ..] one ? [one] : [];

        // The variables of etcdctl are for another system.
        return new ReplicaRouteClient(url, ConnectionOptions.Read(parsed, static _ => null, static _ => null), [.. headers.Select(Split)]);
    }

    private static (string, string) Split(string header) =>
        header.Split(':', 2, StringSplitOptions.TrimEntries) is [[_, ..] name, var value] && !value.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? (name, value)
            : throw Usage("a header should look like 'Name: value', in ASCII and on one line");

    private static CommandFailedException Usage(string message) => new(ExitCode.Usage, message);
}
