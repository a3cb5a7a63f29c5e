namespace Veche.Lab.Configuration.Syntax;

/// <summary>Reads configuration files and their includes, within limits.</summary>
internal sealed class SourceFiles
{
    public const string StandardInput = "-";
    public const int MaxBytes = 1 << 20;

    private const int MaxFiles = 64;

    private int _count;

    /// <summary>The file, which may be a pipe or "-" for standard input, as text.</summary>
    public string Read(string path)
    {
        if (path != StandardInput && !File.Exists(path))
        {
            throw new LabException(
                Directory.Exists(path) ? $"{path} is a directory; name the files in it"
                : path.AsSpan().ContainsAny("=@ ") ? "an argument is neither a file nor a connection URI; give single settings with --set"
                : $"there is no file '{path}'");
        }

        if (++_count > MaxFiles)
        {
            throw new LabException($"{path}: a configuration has at most {MaxFiles} files, with its includes; see whether a file includes itself");
        }

        using Stream stream = path == StandardInput ? Console.OpenStandardInput() : File.OpenRead(path);
        byte[] bytes = new byte[stream is { CanSeek: true, Length: > 0 and < MaxBytes } ? stream.Length : MaxBytes + 1];
        int length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        string text = length <= MaxBytes ? Decode(bytes[..length]) : throw new LabException($"{path} is too long: a configuration file has at most 1 MiB");
        return text.Contains('\0', StringComparison.Ordinal) ? throw new LabException($"{path} is not text, or is UTF-16 without a byte-order mark; save it as UTF-8") : text;
    }

    /// <summary>The files that a path or a pattern names, beside the including file, in order. Null if they cannot be read.</summary>
    public (string Path, string Text)[]? Included(string from, string pattern, Func<string, bool>? isListed = null)
    {
        try
        {
            string path = Path.Combine(Path.GetDirectoryName(from) ?? string.Empty, pattern);
            string directory = Path.GetDirectoryName(path) is [_, ..] parent ? parent : ".";
            string[] paths = path.AsSpan().ContainsAny('*', '?')
                ? [.. Directory.GetFiles(directory, Path.GetFileName(path), new EnumerationOptions { IgnoreInaccessible = false })
                    .Where(one => isListed?.Invoke(one) != false)]
                : [path];

            // A pipe or a device has no length, and opening it may block.
            return [.. paths.Order(StringComparer.Ordinal).Where(static one => LengthOf(one) > 0)
                .Select(one => (one, Read(one == StandardInput ? "./-" : one)))];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    private static long LengthOf(string path) => new FileInfo(File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path).Length;

    /// <summary>Settings are ASCII, so comments in a legacy encoding may decode to anything.</summary>
    private static string Decode(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd().TrimEnd('\u001a').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
    }
}
