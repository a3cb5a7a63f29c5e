using Veche.Server.Options;

namespace Veche.Server.Tls;

/// <summary>
/// The newest usable content of the files. Each handshake looks whether they have changed, so a renewed certificate, authority or revocation list
/// takes effect without a restart. Files that cannot be used (half written, key of another certificate) leave what was there before in force.
/// </summary>
internal sealed class TlsSource
{
    private readonly TlsFiles _files;
    private readonly string _side;
    private readonly Action<string>? _trouble;
    private readonly Lock _lock = new();
    private TlsMaterial _current;
    private string _stamp;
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
        _stamp = Stamp();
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
                string stamp = Stamp();
                if (stamp != _stamp)
                {
                    // Told once per change, not once per connection.
                    _stamp = stamp;
                    List<string> problems = [];
                    _current = _current.Reload(_files, problems);
                    _reloadHasFailed = problems.Count > 0;
                    problems.ForEach(problem => _trouble?.Invoke(problem));
                }

                return _current;
            }
        }
    }

    private string Stamp() =>
        string.Join(
            '|',
            new[] { _files.CertificateFile, _files.KeyFile, _files.ClientCertificateFile, _files.ClientKeyFile, _files.TrustedCaFile, _files.RevocationFile }
                .OfType<string>()
                .Select(StampOf));

    private static string StampOf(string path)
    {
        try
        {
            // Through links, because orchestrators replace a whole directory of files by changing one.
            var file = new FileInfo(path);
            FileInfo real = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
            return $"{real.FullName} {real.LastWriteTimeUtc.Ticks} {real.Length}";
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Gone, for the moment at least: whoever reads it next says so.
            return "-";
        }
    }
}
