using System.Runtime.InteropServices;

namespace Veche.Cli.Backups;

/// <summary>A private temporary directory. It holds keys and values unencrypted, so it is also removed when the command is interrupted.</summary>
internal sealed class WorkDirectory : IDisposable
{
    private readonly TextWriter _warnings;
    private readonly PosixSignalRegistration[] _signals;

    private WorkDirectory(string path, TextWriter warnings)
    {
        Path = path;
        _warnings = warnings;
        _signals = Array.ConvertAll([PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP], signal => PosixSignalRegistration.Create(signal, _ => Remove()));
    }

    public string Path { get; }

    /// <summary>Null, with a warning, where there is no place for temporary files.</summary>
    public static WorkDirectory? TryCreate(TextWriter warnings)
    {
        try
        {
            return new WorkDirectory(Directory.CreateTempSubdirectory("veche-verify-").FullName, warnings);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            warnings.WriteLine($"veche: memory must hold the restored data, unless TMPDIR names a writable directory: {exception.Message}");
            return null;
        }
    }

    /// <summary>On the volume of a file that is to be written.</summary>
    public static WorkDirectory Beside(string file, TextWriter warnings) => new($"{file}.{Guid.NewGuid():N}.work", warnings);

    public void Dispose()
    {
        Remove();
        Array.ForEach(_signals, static signal => signal.Dispose());
    }

    private void Remove()
    {
        try
        {
            if (Directory.Exists(Path))
            {
                Directory.Delete(Path, recursive: true);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _warnings.WriteLine($"veche: delete {Path}, which holds restored data: {exception.Message}");
        }
    }
}
