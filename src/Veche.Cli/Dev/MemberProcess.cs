using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Veche.Cli.Dev;

/// <summary>A member as a child process.</summary>
internal sealed class MemberProcess(DevMember member, Func<ProcessStartInfo> start) : IDisposable
{
    private const int TerminateSignal = 15;
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(8);

    private readonly System.Threading.Lock _lock = new();

    /// <summary>A drill kills and starts the member while the display looks at it. Not the lock of the log: a kill waits for the last line.</summary>
    private readonly System.Threading.Lock _processLock = new();
    private Process? _process;
    private FileStream? _log;
    private string _lastLine = string.Empty;

    public DevMember Member => member;

    public int? ProcessId
    {
        get
        {
            lock (_processLock)
            {
                return _process is { HasExited: false } process ? process.Id : null;
            }
        }
    }

    public bool IsRunning => ProcessId is not null;

    /// <summary>The last line it wrote: when it has ended, usually why.</summary>
    public string LastLine
    {
        get
        {
            lock (_lock)
            {
                return _lastLine;
            }
        }
    }

    /// <summary>Does nothing while it runs.</summary>
    public void Start()
    {
        lock (_processLock)
        {
            if (IsRunning)
            {
                return;
            }

            OpenLog();
            ProcessStartInfo info = start();
            info.RedirectStandardError = true;
            info.StandardErrorEncoding = Encoding.UTF8;
            info.RedirectStandardInput = true;
            var process = new Process { StartInfo = info };
            process.ErrorDataReceived += (_, line) => Note(line.Data);
            process.Start();
            process.BeginErrorReadLine();
            _process?.Dispose();
            _process = process;
        }
    }

    /// <summary>kill -9.</summary>
    public void Kill()
    {
        lock (_processLock)
        {
            if (_process is { HasExited: false } process)
            {
                process.Kill();
                process.WaitForExit();
            }
        }
    }

    /// <summary>Asks it to stop, and makes it when it does not.</summary>
    public async Task StopAsync()
    {
        if (_process is not { HasExited: false } process)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            // Windows has no signal for a single process. The member recovers from its log.
            Kill();
            return;
        }

        _ = SendSignal(process.Id, TerminateSignal);
        using var limit = new CancellationTokenSource(StopTime);
        try
        {
            await process.WaitForExitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Kill();
        }
    }

    public void Dispose()
    {
        Kill();
        _process?.Dispose();
        lock (_lock)
        {
            _log?.Dispose();
            _log = null;
        }
    }

    private void OpenLog()
    {
        if (member.Directory is not { } directory)
        {
            return;
        }

        Directory.CreateDirectory(directory);
        lock (_lock)
        {
            _log?.Dispose();
            _log = null;

            // Without a buffer: what could not be written would be tried again when the file is closed, and fail there.
            _log = new FileStream(Path.Combine(directory, "member.log"), FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);
        }
    }

    private void Note(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_lock)
        {
            _lastLine = line;
            try
            {
                _log?.Write(Encoding.UTF8.GetBytes(line + Environment.NewLine));
            }
            catch (IOException)
            {
                // The disk is full: the cluster can go on without this line.
            }
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int SendSignal(int process, int signal);
}
