using System.ComponentModel;
using System.Diagnostics;
using Veche.Remote;

namespace Veche.Drills;

/// <summary>
/// Runs an operator's command for one member. What the cluster says of the member goes into environment variables, and only as plain words: a command may
/// pass them to ssh, whose remote shell parses them again.
/// </summary>
/// <param name="directory">Gets the commands' output, in a file for each member.</param>
/// <param name="show">Gets that output too, after each command.</param>
internal sealed class FaultCommand(string directory, Action<string> show)
{
    /// <summary>
    /// A terminal sends its signals to all its processes, and must not end a command. The output goes through a process that reads whatever becomes of
    /// the terminal, the drill or the disk, and lives as long as a server that the command has started. So the status comes as a line.
    /// </summary>
    private const string Script = """
        trap '' INT HUP QUIT TSTP
        exec 3>&1 >/dev/null 2>&1
        mkdir -p -- "${2%/*}"
        { /bin/sh -uc "$1" </dev/null 2>&1 3>&-; echo $? >&3; } | { exec 3>&-; cat >>"$2" || cat; }
        """;

    private const int MaxShownBytes = 16 << 10;
    private static readonly TimeSpan OutputDelay = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<string, long> _shownBytes = [];

    /// <summary>The member's name, or its id when the name is not a plain word.</summary>
    public static string NameOf(EndpointStatus member) => IsPlain(member.Name) ? member.Name : Texts.Id(member.MemberId ?? 0);

    /// <exception cref="CommandFailedException">Its peer URL has no plain host.</exception>
    public static Dictionary<string, string> VariablesOf(EndpointStatus member) =>
        Uri.TryCreate(member.Member?.PeerURLs.FirstOrDefault(), UriKind.Absolute, out Uri? peer) && IsPlain(peer.IdnHost)
            ? new()
            {
                ["MEMBER_NAME"] = NameOf(member),
                ["MEMBER_ID"] = Texts.Id(member.MemberId ?? 0),
                ["MEMBER_HOST"] = peer.IdnHost,
                ["MEMBER_PEER_PORT"] = Texts.Number(peer.Port),
            }
            : throw new CommandFailedException(JudgeExitCode.BadInput, $"the peer URL of {NameOf(member)} has no host that is safe to pass to a command");

    public static string Show(Dictionary<string, string> variables) => string.Join(' ', variables.Select(static pair => $"{pair.Key}={pair.Value}"));

    /// <summary>Null when it exits with status 0; otherwise what happened.</summary>
    /// <param name="command">For the shell.</param>
    /// <param name="variables">For its environment.</param>
    /// <param name="timeout">After which it is killed.</param>
    /// <param name="outlivesSignal">Run it once more when a signal has ended the shell, as SIGTERM to all of the drill's processes does.</param>
    public async Task<string?> RunAsync(string command, Dictionary<string, string> variables, TimeSpan timeout, bool outlivesSignal)
    {
        string log = Path.Combine(directory, $"commands-{variables["MEMBER_NAME"].Replace(':', '_')}.log");
        ProcessStartInfo start = OperatingSystem.IsWindows()
            ? new("cmd.exe", $"/d /s /c \"mkdir \"{directory}\" 2>NUL & ({command}) <NUL >>\"{log}\" 2>&1\"")
            : new("/bin/sh", ["-c", Script, "sh", command, log]) { RedirectStandardOutput = true };
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        string? status;
        try
        {
            using Process process = Process.Start(start)!;
            Task exit = process.WaitForExitAsync();
            Task<string?>? line = start.RedirectStandardOutput ? process.StandardOutput.ReadLineAsync() : null;
            await (line ?? exit).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!(line ?? exit).IsCompleted)
            {
                process.Kill(entireProcessTree: true);
                return "did not end within --recovery-timeout";
            }

            status = line is null ? Texts.Number(process.ExitCode) : await line.ConfigureAwait(false);
            await exit.WaitAsync(OutputDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception exception) when (exception is Win32Exception or AggregateException or IOException)
        {
            return $"could not be started or stopped: {exception.Message}";
        }
        finally
        {
            ShowOutput(log);
        }

        return status switch
        {
            "0" => null,
            null when outlivesSignal => await RunAsync(command, variables, timeout, outlivesSignal: false).ConfigureAwait(false),
            null => "was ended by a signal, and may still take effect",
            _ => $"exited with status {status}",
        };
    }

    private void ShowOutput(string log)
    {
        lock (_shownBytes)
        {
            try
            {
                using var file = new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                file.Position = Math.Max(_shownBytes.GetValueOrDefault(log), file.Length - MaxShownBytes);
                using var reader = new StreamReader(file);
                string text = reader.ReadToEnd().TrimEnd();
                _shownBytes[log] = file.Position;
                if (text.Length > 0)
                {
                    show(text);
                }
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                show($"the command's output was not kept: {exception.Message}");
            }
        }
    }

    private static bool IsPlain(string word) =>
        word is [not ('-' or '.'), ..] && word.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_' or ':');
}
