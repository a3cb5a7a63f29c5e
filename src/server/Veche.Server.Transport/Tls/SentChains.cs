using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Veche.Server.Tls;

/// <summary>
/// The intermediate CAs that accepted clients have sent. A resumed TLS session has only the client's own certificate, and is judged like a new one, so it needs
/// them again. No verdict is kept. An entry outlives every session that may need it; while the table is full, no session is resumed.
/// </summary>
internal sealed class SentChains(TimeProvider time, int maxBytes)
{
    /// <summary>OpenSSL resumes a session for 2 hours, and Windows for 10.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromHours(12);

    private const int EntryBytes = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _byLeaf = [];
    private long _bytes;

    /// <summary>No entry was last used before this, so a full table is not searched at every handshake.</summary>
    private long _oldestAt = time.GetTimestamp();

    /// <summary>The framework shares its sessions within the process too.</summary>
    public static SentChains Shared { get; } = new(TimeProvider.System, 2 << 20);

    public bool HasRoom()
    {
        lock (_lock)
        {
            long now = time.GetTimestamp();
            if (_bytes >= maxBytes && time.GetElapsedTime(_oldestAt, now) > KeptFor)
            {
                _byLeaf.Where(pair => time.GetElapsedTime(pair.Value.UsedAt, now) > KeptFor).ToList().ForEach(pair => Forget(pair.Key));
                _oldestAt = _byLeaf.Values.Min(static entry => (long?)entry.UsedAt) ?? now;
            }

            return _bytes < maxBytes;
        }
    }

    /// <summary>Builds a handshake's chain again with what its client sent before, if it has sent nothing now.</summary>
    public void Complete(X509Certificate2 leaf, X509Chain chain)
    {
        Entry? known;
        lock (_lock)
        {
            known = chain.ChainPolicy.ExtraStore.Count == 0 && _byLeaf.Count > 0 ? _byLeaf.GetValueOrDefault(KeyOf(leaf)) : null;
        }

        if (known is not null)
        {
            chain.ChainPolicy.ExtraStore.AddRange(known.Sent.Select(static raw => X509CertificateLoader.LoadCertificate(raw)).ToArray());
            chain.Build(leaf);
        }
    }

    /// <summary>Only for a client that was accepted.</summary>
    public void Remember(X509Certificate2 leaf, X509Chain chain)
    {
        if (chain.ChainPolicy.ExtraStore.Count == 0)
        {
            return;
        }

        string key = KeyOf(leaf);
        var entry = new Entry([.. chain.ChainPolicy.ExtraStore.Select(static sent => sent.RawData)], time.GetTimestamp());
        lock (_lock)
        {
            // Twice the limit leaves room for handshakes that began before the table was full. Later ones get no session to resume.
            if (Forget(key) || _bytes < 2L * maxBytes)
            {
                _byLeaf[key] = entry;
                _bytes += entry.Bytes;
            }
        }
    }

    private static string KeyOf(X509Certificate2 leaf) => leaf.GetCertHashString(HashAlgorithmName.SHA256);

    private bool Forget(string key)
    {
        _byLeaf.Remove(key, out Entry? entry);
        _bytes -= entry?.Bytes ?? 0;
        return entry is not null;
    }

    private sealed record Entry(byte[][] Sent, long UsedAt)
    {
        public int Bytes => EntryBytes + Sent.Sum(static raw => raw.Length);
    }
}
