using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting;

namespace Veche.Server.Tls;

/// <summary>
/// Closes open connections whose certificates a changed CRL file revokes, or whose CA was taken out of the CA file. It looks at the files every second, while
/// there are connections.
/// </summary>
internal sealed class RevocableConnections(TlsSource source)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Connection> _open = [];

    /// <param name="chain">Of a handshake that has succeeded.</param>
    /// <param name="material">What that was checked against.</param>
    /// <param name="purpose">What the CA file had to allow; null when the handshake did not depend on that file.</param>
    /// <param name="isOpen">False once the connection has ended.</param>
    /// <param name="abort">Ends it.</param>
    public void Add(X509Chain? chain, TlsMaterial material, Oid? purpose, Func<bool> isOpen, Action abort)
    {
        if ((source.Files.RevocationFile is null && purpose is null) || chain is not { ChainElements.Count: > 0 })
        {
            return;
        }

        var connection = new Connection(chain, material, purpose, isOpen, abort);
        lock (_lock)
        {
            _open.Add(connection);
            if (_open.Count == 1)
            {
                _ = WatchAsync();
            }
        }
    }

    private async Task WatchAsync()
    {
        while (true)
        {
            await Pause.ForAsync(Interval).ConfigureAwait(false);
            List<Connection> open;
            lock (_lock)
            {
                _open.RemoveAll(static connection => !connection.IsOpen());
                open = [.. _open];
            }

            // The member may have stopped, and its files may be gone.
            if (open.Count == 0)
            {
                return;
            }

            TlsMaterial current = source.Current;
            open.FindAll(connection => connection.IsRevokedBy(current)).ForEach(static connection => connection.Abort());
        }
    }

    private sealed class Connection(X509Chain chain, TlsMaterial checkedBy, Oid? purpose, Func<bool> isOpen, Action abort)
    {
        private readonly CertificateSerial[] _serials = [.. chain.ChainElements.Select(static element => CertificateSerial.Of(element.Certificate))];

        /// <summary>The other side's certificate, and those that it sent with it. The handshake disposes the objects.</summary>
        private readonly byte[][] _sent = [.. chain.ChainPolicy.ExtraStore.Prepend(chain.ChainElements[0].Certificate).Select(static one => one.RawData)];

        public bool IsOpen() => isOpen();

        public void Abort() => abort();

        public bool IsRevokedBy(TlsMaterial current) =>
            Interlocked.Exchange(ref checkedBy, current) is var before && before != current
            && (current.IsRevoked(_serials) || (purpose is not null && current.LacksCaOf(before) && !IsTrustedBy(current, purpose)));

        private bool IsTrustedBy(TlsMaterial current, Oid usage)
        {
            List<X509Certificate2> sent = [.. _sent.Select(static raw => X509CertificateLoader.LoadCertificate(raw))];
            bool isTrusted = current.Trusts(sent[0], [.. sent.Skip(1)], usage);
            sent.ForEach(static certificate => certificate.Dispose());
            return isTrusted;
        }
    }
}
