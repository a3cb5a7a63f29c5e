namespace Veche.Api;

/// <summary>gRPC metadata and trailers that only Veche defines; HTTP headers at the JSON gateway. etcd passes them over.</summary>
internal static class MetadataNames
{
    /// <summary>A request with such a name is answered with trailers.</summary>
    public const string Prefix = "veche-";

    // Of a request.
    public const string ReadConcern = "veche-read-concern";
    public const string After = "veche-after";
    public const string WriteConcern = "veche-write-concern";
    public const string WriteTimeoutMs = "veche-write-timeout-ms";
    public const string Session = "veche-session";
    public const string Sequence = "veche-sequence";
    public const string Login = "veche-login";

    /// <summary>The value of <see cref="Login"/> that asks for a token which needs no quorum.</summary>
    public const string LocalLogin = "local";

    /// <summary>The client would rather ask another member than wait for a slow one. It lacks the prefix, because it asks for no trailers.</summary>
    public const string CanFailOver = "x-veche-can-fail-over";

    // Of a reply.
    public const string Reached = "veche-reached";
    public const string Revision = "veche-revision";
    public const string AgeMs = "veche-age-ms";
    public const string Token = "veche-token";
    public const string Warning = "veche-warning";
    public const string Outcome = "veche-outcome";

    /// <summary>The read's concern depends on a token, and the request had none.</summary>
    public const string NeedsToken = "veche-needs-token";
}
