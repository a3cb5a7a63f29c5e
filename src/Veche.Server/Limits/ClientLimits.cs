using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>How much memory the clients of a member may hold. docs/design/http2.md explains each limit.</summary>
/// <param name="MemberBytes">For all connections together.</param>
/// <param name="ConnectionBytes">For one connection.</param>
internal sealed record ClientLimits(long MemberBytes, long ConnectionBytes)
{
    /// <summary>The smallest value of <c>--veche-client-memory-bytes</c>.</summary>
    public const long MinMemberBytes = 16 << 20;

    /// <summary>What a call that is answered directly is charged, without its headers and messages.</summary>
    public const int DirectCallBytes = 2 << 10;

    /// <summary>The same for a call that Kestrel serves.</summary>
    public const int KestrelCallBytes = 16 << 10;

    /// <summary>A response up to this size does not queue behind larger ones.</summary>
    public const int SmallResponseBytes = 16 << 10;

    /// <summary>A request up to this size may take the last of the memory.</summary>
    public const int SmallRequestBytes = 8 << 10;

    /// <summary>Requests and responses above this size leave memory for those below it.</summary>
    public const int LargeMessageBytes = 256 << 10;

    private const long SmallConnectionBytes = 64 << 10;
    private const long MaxConnectionBytes = 256 << 20;
    private const long MaxUnreadBytes = 32 << 20;
    private const long MinParallelResponseBytes = 256 << 10;

    /// <summary>About what an idle connection takes. It is not charged: it sets the number of connections.</summary>
    private const int IdleConnectionBytes = 24 << 10;
    private const int IdleTlsConnectionBytes = 32 << 10;

    /// <summary>With this many bytes of unread responses on a connection, its reads and watches wait.</summary>
    public long UnreadBytes { get; } = Math.Min(ConnectionBytes / 2, MaxUnreadBytes);

    /// <summary>With this many bytes of responses on all connections, the next ones wait.</summary>
    public long ResponseBytes => MemberBytes / 2;

    /// <summary>What is read from a socket ahead of the parser. No connection is charged for it.</summary>
    public long ReadAheadBytes => Math.Clamp(MemberBytes / 4096, 12 << 10, 128 << 10);

    /// <summary>A range that cannot be sent as it is read is in memory twice, and once of those perhaps as Base64.</summary>
    public long MaxWholeResponseBytes => MemberBytes / 3;

    /// <summary>Every scan thread may make a response of this size at the same time. Larger ones take turns: see <see cref="LargeResponses"/>.</summary>
    public long MaxParallelResponseBytes => Math.Max(MinParallelResponseBytes, MaxWholeResponseBytes / (2 * ScanThreads.MaxThreads));

    public long MaxConnections(bool hasTls) => MemberBytes / (hasTls ? IdleTlsConnectionBytes : IdleConnectionBytes);

    /// <summary>What a request of this size must leave free for smaller ones.</summary>
    public long HeadroomOfRequest(long bytes) => bytes switch
    {
        <= SmallRequestBytes => 0,
        <= LargeMessageBytes => MemberBytes / 8,
        _ => MemberBytes / 4,
    };

    /// <summary>What a new call must leave free: as much as its connection holds. So busy clients are refused before anyone must be disconnected.</summary>
    public long HeadroomOfCall(long connectionBytes) => connectionBytes <= SmallConnectionBytes ? 0 : Math.Min(connectionBytes, MemberBytes / 8);

    /// <param name="options">The member's settings.</param>
    /// <param name="availableBytes">The memory that the process may use.</param>
    public static ClientLimits Of(ServerOptions options, long availableBytes)
    {
        long member = options.ClientMemoryBytes ?? Math.Max(availableBytes / 4, MinMemberBytes);

        // The largest request must fit, also as JSON and in a buffer that has doubled.
        long connection = Math.Max(Math.Min(member / 4, MaxConnectionBytes), 5L * options.MaxRequestBytes);
        return new ClientLimits(Math.Max(member, 2 * connection), connection);
    }
}
