namespace Veche.Client;

/// <summary>Consistency and timeout of a call. A null property falls back to <see cref="VecheClientOptions.Defaults"/>, then to the server's default.</summary>
public sealed record CallSettings
{
    /// <summary>All defaults.</summary>
    public static readonly CallSettings Default = new();

    /// <summary>For reads that decide something, whatever the client's defaults are.</summary>
    internal static readonly CallSettings Linearizable = new() { ReadConcern = ReadConcern.Linearizable };

    /// <summary>When a write is acknowledged. Default null: the server's default, normally a majority. etcd always uses a majority.</summary>
    public WriteConcern? WriteConcern { get; init; }

    /// <summary>How long the server waits for the write concern before it reports an unknown outcome. Default null: its request timeout.</summary>
    public TimeSpan? WriteTimeout { get; init; }

    /// <summary>How stale a read may be. Default null: the server's default, normally linearizable.</summary>
    public ReadConcern? ReadConcern { get; init; }

    /// <summary>
    /// A causality token (<see cref="ReplyInfo.Token"/>) from any client: the read sees at least what that response saw. Default null: for session reads,
    /// this client's last token.
    /// </summary>
    public string? After { get; init; }

    /// <summary>
    /// A session in which writes are retried and executed exactly once. Default null: a write whose outcome is unknown is not retried.
    /// </summary>
    public ClientSession? Session { get; init; }

    /// <summary>The deadline of the call, retries included. Default null: <see cref="VecheClientOptions.Timeout"/>.</summary>
    public TimeSpan? Timeout { get; init; }

    internal CallSettings Over(CallSettings defaults) => new()
    {
        WriteConcern = WriteConcern ?? defaults.WriteConcern,
        WriteTimeout = WriteTimeout ?? defaults.WriteTimeout,
        ReadConcern = ReadConcern ?? defaults.ReadConcern,
        After = After ?? defaults.After,
        Session = Session ?? defaults.Session,
        Timeout = Timeout ?? defaults.Timeout,
    };
}
