using System.Runtime.InteropServices;
using System.Text;

namespace Veche.Cli.Memory;

/// <summary>
/// A collector set up for work that is over in minutes and makes much that is soon forgotten. The program is set up for a member, which
/// keeps its memory small and so collects often. The runtime reads such a setting once, when a process begins; so the process begins anew, as itself.
/// </summary>
internal static partial class RoomyCollector
{
    private const string Budget = "DOTNET_GCGen0MaxBudget";

    /// <summary>In hexadecimal bytes.</summary>
    private static readonly string[] Settings =
    [
        // New objects between two collections: 256 MiB.
        $"{Budget}=10000000",

        // A list of some thousands of things is an object like any other, up to 960 KiB: large ones are few MiB until the
        // collector looks at everything there is.
        "DOTNET_GCLOHThreshold=F0000",

        // No collections only to keep the heap small.
        "DOTNET_GCConserveMemory=0",

        // No limit on generation 1.
        "DOTNET_gcConcurrent=0",
    ];

    /// <summary>
    /// To be called before anything was done. Does nothing for other commands, where the setting was made already, or where the system is not Linux.
    /// </summary>
    public static void EnsureFor(string[] args)
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessPath is not { } program || !BeginsAnew(args, Environment.GetEnvironmentVariable(Budget)))
        {
            return;
        }

        // As it was called, word for word: with or without the runtime's own program before it.
        string[] words = Words(File.ReadAllBytes("/proc/self/cmdline"));
        string[] environment =
        [
            .. Environment.GetEnvironmentVariables().Cast<System.Collections.DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}"),
            .. Settings
        ];

        // Returns only where it is not allowed; then the work is done as the process is.
        _ = Execute(program, [.. words, null], [.. environment, null]);
    }

    /// <summary>
    /// Whether the work is of that kind and the setting was not made: by the process before this one, or by whoever wants another (an empty one too).
    /// </summary>
    internal static bool BeginsAnew(string[] args, string? setting) =>
        setting is null && args is ["sim" or "explore" or "check" or "lab", ..] and not ["lab", "play", ..];

    /// <summary>
    /// What a process was called with, its own name first. Each word ends in a NUL, so only the last one separates nothing: words before it may be empty.
    /// </summary>
    internal static string[] Words(ReadOnlySpan<byte> commandLine)
    {
        ReadOnlySpan<byte> words = commandLine is [.. var ended, 0] ? ended : commandLine;
        return Encoding.UTF8.GetString(words).Split('\0');
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] words, string?[] environment);
}
