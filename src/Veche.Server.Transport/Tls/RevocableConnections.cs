using System.Security.Cryptography.X509Certificates;
using Veche.Hosting;

namespace Veche.Server.Tls;

/// <summary>Closes open connections whose certificates a changed CRL file revokes. It looks at the files every second, while there are connections.</summary>
internal sealed class RevocableConnections(TlsSource source)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Connection> _open = [];

    /// <param name="chain">Of a handshake that has succeeded.</param>
    /// <param name="material">What that was checked against.</param>
    /// <param name="isOpen">False once the connection has ended.</param>
    /// <param name="abort">Ends it.</param>
    public void Add(X509Chain? chain, TlsMaterial material, Func<bool> isOpen, Action abort)
    {
        if (source.Files.RevocationFile is null || chain is not { ChainElements.Count: > 0 })
        {
            return;
        }

        CertificateSerial[] serials = [.. chain.ChainElements.Select(static element => CertificateSerial.Of(element.Certificate))];
        lock (_lock)
        {
            _open.Add(new Connection(serials, material, isOpen, abort));
            if (_open.Count == 1)
            {
                _ = WatchAsync();
            }
        }
    }

    private async Task WatchAsync()
    {
        bool hasConnections = true;
        while (hasConnections)
        {
            await Pause.ForAsync(Interval).ConfigureAwait(false);
            TlsMaterial current = source.Current;
            List<Connection> revoked;
            lock (_lock)
            {
                _open.RemoveAll(static connection => !connection.IsOpen());
                revoked = _open.FindAll(connection => connection.IsRevokedBy(current));
                hasConnections = _open.Count > 0;
            }

            revoked.ForEach(static connection => connection.Abort());
        }
    }

    private sealed class Connection(CertificateSerial[] chain, TlsMaterial checkedBy, Func<bool> isOpen, Action abort)
    {
        public bool IsOpen() => isOpen();

        public void Abort() => abort();

        public bool IsRevokedBy(TlsMaterial current) => Interlocked.Exchange(ref checkedBy, current) != current && current.IsRevoked(chain);
    }
}
