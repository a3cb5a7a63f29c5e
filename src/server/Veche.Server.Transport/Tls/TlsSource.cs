using Veche.Server.Options;

namespace Veche.Server.Tls;

/// <summary>
/// The newest usable content of the files. Each handshake looks whether they have changed, so a renewed certificate, authority or revocation list
/// takes effect without a restart. Files that cannot be used (half written, key of another certificate) leave what was there before in force.
/// </summary>
internal sealed class TlsSource
{
    private const int RecheckMs = 1000;

    private readonly FileStamp[] _stamps;
    private readonly TlsFiles _files;
    private readonly string _side;
    private readonly Action<string>? _trouble;
    private readonly Lock _lock = new();
    private TlsMaterial _current;
    private string _stamp;
    private long _dueAtMs;
    private volatile bool _reloadHasFailed;

    /// <param name="files">Which files.</param>
    /// <param name="side">What the names of their settings begin with: nothing, or <c>peer-</c>.</param>
    /// <param name="trouble">Told why changed files are not used.</param>
    /// <exception cref="ServerStartException">A file cannot be read or is no certificate.</exception>
    public TlsSource(TlsFiles files, string side, Action<string>? trouble)
    {
        _files = files;
        _side = side;
        _trouble = trouble;
        string?[] paths = [files.CertificateFile, files.KeyFile, files.ClientCertificateFile, files.ClientKeyFile, files.TrustedCaFile, files.RevocationFile];
        _stamps = [.. paths.OfType<string>().Select(static path => new FileStamp(path))];
        _stamp = Stamp(isThorough: true);
        _current = TlsMaterial.Load(files, side);
    }

    public TlsFiles Files => _files;

    /// <summary><c>client</c> or <c>peer</c>.</summary>
    public string Side => _side.Length == 0 ? "client" : "peer";

    /// <summary>The files had changed when <see cref="Current"/> was last read, and could not be loaded.</summary>
    public bool ReloadHasFailed => _reloadHasFailed;

    public TlsMaterial Current
    {
        get
        {
            lock (_lock)
            {
                bool isDue = Environment.TickCount64 >= _dueAtMs;
                _dueAtMs = isDue ? Environment.TickCount64 + RecheckMs : _dueAtMs;
                string stamp = Stamp(isDue);

                // A load may also fail for a reason that is not in the files, such as too many open ones.
                if (stamp != _stamp || (_reloadHasFailed && isDue))
                {
                    List<string> problems = [];
                    _current = _current.Reload(_files, problems);
                    _reloadHasFailed = problems.Count > 0;
                    if (stamp != _stamp)
                    {
                        // Told once per change, not once per connection.
                        _stamp = stamp;
                        problems.ForEach(problem => _trouble?.Invoke(problem));
                    }
                }

                return _current;
            }
        }
    }

    private string Stamp(bool isThorough) => string.Join('|', _stamps.Select(stamp => stamp.Read(isThorough)));
}
