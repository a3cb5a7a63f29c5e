using System.CommandLine;
using Veche.Remote;
using Veche.Server.Options;

namespace Veche.Cli.Client;

/// <summary>The options that every command has that speaks to a cluster.</summary>
internal static class ConnectionOptions
{
    public const string DefaultEndpoint = "127.0.0.1:2379";

    private const string DefaultTimeout = "5s";

    public static readonly Option<string?> Endpoints = new("--endpoints")
    {
        Description = $"Members to ask, separated by commas. Default: VECHE_ENDPOINTS, ETCDCTL_ENDPOINTS, {DefaultEndpoint}."
    };
    public static readonly Option<string?> Authority = new("--cacert") { Description = "PEM file with the CAs to trust (ETCDCTL_CACERT)." };
    public static readonly Option<string?> Certificate = new("--cert") { Description = "PEM file with the client certificate (ETCDCTL_CERT)." };
    public static readonly Option<string?> Key = new("--key") { Description = "PEM file with its private key (ETCDCTL_KEY)." };
    public static readonly Option<bool> SkipVerification = new("--insecure-skip-tls-verify") { Description = "Accept any server certificate. For tests." };
    public static readonly Option<string?> User = new("--user")
    {
        Description = "NAME or NAME:PASSWORD (ETCDCTL_USER). Without a password, the command asks for it at a terminal."
    };
    public static readonly Option<string?> Password = new("--password")
    {
        Description = "Password of --user (ETCDCTL_PASSWORD): the whole of --user is then the name."
    };
    public static readonly Option<string> Timeout = new("--timeout", "--command-timeout")
    {
        Description = "Timeout for one call, including its retries: 500ms, 5s, 1m.",
        DefaultValueFactory = static _ => DefaultTimeout
    };

    /// <summary>Replaces <see cref="Timeout"/> in a command whose <c>--timeout</c> limits something else.</summary>
    public static readonly Option<string> CommandTimeout = new("--command-timeout")
    {
        Description = Timeout.Description,
        DefaultValueFactory = Timeout.DefaultValueFactory
    };

    public static void AddTo(Command command)
    {
        foreach (Option option in (Option[])[Endpoints, Authority, Certificate, Key, SkipVerification, User, Password, Timeout])
        {
            command.Options.Add(option);
        }
    }

    /// <summary>Reads them.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="environment">A variable of the environment, or null.</param>
    /// <param name="askPassword">Asks a person for a user's password, or gives null where nobody can be asked.</param>
    /// <exception cref="CommandFailedException">A value cannot be understood.</exception>
    public static ConnectionSettings Read(ParseResult parsed, Func<string, string?> environment, Func<string, string?> askPassword)
    {
        string? authority = PathOf(parsed, Authority, environment, "ETCDCTL_CACERT");
        string? certificate = PathOf(parsed, Certificate, environment, "ETCDCTL_CERT");
        string? key = PathOf(parsed, Key, environment, "ETCDCTL_KEY");
        bool skip = parsed.GetValue(SkipVerification);
        if ((certificate is null) != (key is null))
        {
            throw Usage("--cert and --key belong together: give both");
        }

        Option<string> timeoutOption = parsed.CommandResult.Command.Options.Contains(CommandTimeout) ? CommandTimeout : Timeout;
        TimeSpan timeout = Timeouts.Parse(parsed.GetValue(timeoutOption) ?? DefaultTimeout, timeoutOption.Name);
        string endpoints = parsed.GetValue(Endpoints)
            ?? NullIfEmpty(environment("VECHE_ENDPOINTS"))
            ?? NullIfEmpty(environment("ETCDCTL_ENDPOINTS"))
            ?? DefaultEndpoint;
        (string? user, string? password) = Who(
            parsed.GetValue(User) ?? NullIfEmpty(environment("ETCDCTL_USER")),
            parsed.GetValue(Password) ?? NullIfEmpty(environment("ETCDCTL_PASSWORD")),
            askPassword);
        return new ConnectionSettings
        {
            Endpoints = ParseEndpoints(endpoints, authority is not null || certificate is not null || skip),
            Timeout = timeout,
            AuthorityFile = authority,
            CertificateFile = certificate,
            KeyFile = key,
            SkipVerification = skip,
            User = user,
            Password = new Secret(password ?? string.Empty),
        };
    }

    /// <summary>Endpoints as URLs. One without a scheme gets https when anything about TLS was said.</summary>
    public static IReadOnlyList<string> ParseEndpoints(string endpoints, bool tls)
    {
        List<string> urls = [];
        foreach (string part in endpoints.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (Typography.Problem(part) is { } problem)
            {
                throw Usage($"'{part}' is not an endpoint: {problem}");
            }

            string url = part.Contains("://", StringComparison.Ordinal) ? part : (tls ? "https://" : "http://") + part;
            if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https") || uri.Host.Length == 0)
            {
                throw Usage($"'{part}' is not an endpoint; it should look like {DefaultEndpoint}");
            }

            urls.Add(url);
        }

        return urls.Count > 0 ? urls : throw Usage($"--endpoints is empty; it should look like {DefaultEndpoint}");
    }

    /// <summary>A user with its password, which may stand behind the name or have to be asked for.</summary>
    /// <exception cref="CommandFailedException">Nobody can be asked.</exception>
    public static (string? User, string? Password) Who(string? user, string? password, Func<string, string?> askPassword)
    {
        (user, password) = SplitUser(user, password);

        // A certificate with a common name needs no password, but then it needs no user either.
        return user is null || password is not null ? (user, password)
            : (user, askPassword(user)
                ?? throw Usage($"no password for user '{user}', and no terminal to ask at: use --user {user}:PASSWORD, --password, or ETCDCTL_PASSWORD"));
    }

    private static (string? User, string? Password) SplitUser(string? user, string? password)
    {
        if (user is null || password is not null)
        {
            return (user, password);
        }

        int colon = user.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? (user, null) : (user[..colon], user[(colon + 1)..]);
    }

    private static string? PathOf(ParseResult parsed, Option<string?> option, Func<string, string?> environment, string variable)
    {
        try
        {
            return parsed.GetValue(option) is { } given ? Paths.Expand(given, option.Name)
                : NullIfEmpty(environment(variable)) is { } inherited ? Paths.Expand(inherited, variable)
                : null;
        }
        catch (OptionException exception)
        {
            throw Usage(exception.Message);
        }
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private static CommandFailedException Usage(string message) => new(ExitCode.Usage, message);
}
