using System.IO.Pipes;
using System.Net.Sockets;
using Veche.Api;

namespace Veche.Drills;

/// <summary>
/// Lets <c>veche drill</c> kill and start a member of <c>veche dev</c>. Each member has a named pipe, which only the same user can use. The drill sends
/// a verb in a line, and gets an empty line, or why it was not done.
/// </summary>
internal static class DevHook
{
    public const string Check = "check";
    public const string Kill = "kill";
    public const string Start = "start";
    public const string NoHook = "found no `veche dev` of this user";

    private const PipeOptions Options = PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns at the stop with null, or with the reason when there can be no pipe. The cluster works without it.</summary>
    public static async Task<string?> ServeAsync(string name, int peerPort, Func<string, string?> act, CancellationToken stop)
    {
        try
        {
            // The next pipe is opened before the last is closed, so the name always exists.
            for (NamedPipeServerStream next = Open(); ;)
            {
                using NamedPipeServerStream pipe = next;
                await pipe.WaitForConnectionAsync(stop).ConfigureAwait(false);
                next = Open();
                await AnswerAsync(pipe, act, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (Exception exception) when (exception is IOException or SocketException or UnauthorizedAccessException or ArgumentException)
        {
            return exception.Message;
        }

        NamedPipeServerStream Open() =>
            new(NameOf(name, peerPort), PipeDirection.InOut, NamedPipeServerStream.MaxAllowedServerInstances, PipeTransmissionMode.Byte, Options);
    }

    /// <summary>Null when it is done; otherwise what happened.</summary>
    public static async Task<string?> AskAsync(Member member, string verb, TimeSpan timeout)
    {
        if (member.PeerURLs is not [var url] || !Uri.TryCreate(url, UriKind.Absolute, out Uri? peer) || peer.Host != "127.0.0.1"
            || !member.Name.All(char.IsAsciiLetterOrDigit))
        {
            return NoHook;
        }

        try
        {
            using var limit = new CancellationTokenSource(timeout);
            using var pipe = new NamedPipeClientStream(".", NameOf(member.Name, peer.Port), PipeDirection.InOut, Options);
            await pipe.ConnectAsync(ConnectTimeout, limit.Token).ConfigureAwait(false);
            await pipe.WriteAsync(System.Text.Encoding.UTF8.GetBytes(verb + "\n"), limit.Token).ConfigureAwait(false);
            using var reader = new StreamReader(pipe);
            return await reader.ReadLineAsync(limit.Token).ConfigureAwait(false) switch { null => NoHook, "" => null, var why => $"was refused: {why}" };
        }
        catch (Exception exception) when (exception
            is IOException or SocketException or UnauthorizedAccessException or ArgumentException or TimeoutException or OperationCanceledException)
        {
            return NoHook;
        }
    }

    private static async Task AnswerAsync(NamedPipeServerStream pipe, Func<string, string?> act, CancellationToken stop)
    {
        using var reader = new StreamReader(pipe, leaveOpen: true);
        if (await reader.ReadLineAsync(stop).ConfigureAwait(false) is { } verb)
        {
            await pipe.WriteAsync(System.Text.Encoding.UTF8.GetBytes(act(verb) + "\n"), stop).ConfigureAwait(false);
        }
    }

    /// <summary>A port belongs to one process, but only within a network namespace.</summary>
    private static string NameOf(string member, int peerPort)
    {
        string space = OperatingSystem.IsLinux() ? string.Concat((new FileInfo("/proc/self/ns/net").LinkTarget ?? string.Empty).Where(char.IsAsciiDigit)) : "0";
        return FormattableString.Invariant($"veche-dev-{space}-{member}-{peerPort}");
    }
}
