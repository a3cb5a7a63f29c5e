using Veche.Remote;

namespace Veche.Cli.Input;

/// <summary>The arguments as they were given. The runtime hands them over as text, in which bytes that are no UTF-8 have become U+FFFD.</summary>
internal static class RawArguments
{
    private const char Replacement = '\ufffd';
    private const string OwnCommandLine = "/proc/self/cmdline";

    /// <param name="arguments">As the runtime has them.</param>
    /// <returns>The same, with other bytes as <see cref="ByteText"/> has them.</returns>
    /// <exception cref="CommandFailedException">Bytes were replaced, and this system does not tell which.</exception>
    public static string[] Restore(string[] arguments)
    {
        // Windows has no bytes there, but UTF-16.
        if (OperatingSystem.IsWindows() || !arguments.Any(static argument => argument.Contains(Replacement, StringComparison.Ordinal)))
        {
            return arguments;
        }

        return Restore(arguments, File.Exists(OwnCommandLine) ? File.ReadAllBytes(OwnCommandLine) : []);
    }

    /// <param name="arguments">As the runtime has them.</param>
    /// <param name="commandLine">All of the process, each with a zero byte after it; those of the runtime come first. Empty where it is not known.</param>
    public static string[] Restore(string[] arguments, ReadOnlySpan<byte> commandLine)
    {
        List<string> given = [];
        while (commandLine.IndexOf((byte)0) is >= 0 and int length)
        {
            given.Add(ByteText.Decode(commandLine[..length]));
            commandLine = commandLine[(length + 1)..];
        }

        return given.Count >= arguments.Length
            ? [.. given.TakeLast(arguments.Length)]
            : throw new CommandFailedException(ExitCode.Usage, $"argument {Array.FindIndex(arguments, static argument => argument.Contains(Replacement, StringComparison.Ordinal)) + 1} has bytes that are not UTF-8, and this system does not tell which: give a value, or a whole `veche txn`, on standard input");
    }
}
