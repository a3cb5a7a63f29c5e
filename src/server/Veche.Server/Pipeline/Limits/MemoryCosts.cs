namespace Veche.Server.Limits;

/// <summary>What things take of a member's resident memory, in bytes. docs/sizing.md says how they were measured.</summary>
internal static class MemoryCosts
{
    public const int Connection = 12 << 10;
    public const int FallbackConnection = 22 << 10;
    public const int Tls = 44 << 10;
    public const int ClientCertificate = 22 << 10;

    /// <summary>OpenSSL keeps buffers for the largest write and the largest read of a connection.</summary>
    public const int LargeTlsWrites = 60 << 10;
    public const int LargeTlsReads = 40 << 10;

    /// <summary>While a large frame arrives, its beginning stays in the connection's buffers. TLS holds a part of a record too.</summary>
    public const int PartialFrame = 20 << 10;
    public const int PartialTlsRecord = 16 << 10;
    public const int DirectCall = 2 << 10;
    public const int DirectStream = 8 << 10;
    public const int KestrelCall = 16 << 10;
    public const int Lease = 300;
}
