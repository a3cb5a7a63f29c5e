using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>Opens archives and their keys by what people call them.</summary>
internal static partial class ArchiveLocation
{
    public const string S3Scheme = "s3://";

    private const int MaxKeyFileBytes = 4096;

    /// <summary>The storage at a place. A call that makes no progress for 30 seconds fails.</summary>
    /// <param name="location">A directory, or s3://BUCKET/FOLDER.</param>
    /// <exception cref="IOException">It cannot be used.</exception>
    public static IArchiveStorage Open(string location) => new BoundedStorage(OpenUnbounded(location), BoundedStorage.DefaultTimeout, TimeProvider.System);

    /// <summary>The same, for a caller that puts its own <see cref="BoundedStorage"/> around it.</summary>
    internal static IArchiveStorage OpenUnbounded(string location)
    {
        if (ProblemOf(location) is { } problem)
        {
            throw new IOException($"the archive {problem}");
        }

        return IsS3(location) ? OpenS3(location) : new DirectoryStorage(location);
    }

    internal static bool IsS3(string location) => location.StartsWith(S3Scheme, StringComparison.Ordinal);

    /// <summary>Whether it begins like a URL, even a mistyped one, or like a place on another host for NFS, scp or SMB. A single letter is a drive.</summary>
    internal static bool IsUrl(string path) => Scheme().IsMatch(path) || (!OperatingSystem.IsWindows() && path.StartsWith(@"\\", StringComparison.Ordinal));

    /// <summary>Why a location cannot mean what it says; null when it can. It is not quoted: a URL may hold a password.</summary>
    internal static string? ProblemOf(string location) => IsS3(location) || !IsUrl(location)
        ? null
        : "must be a directory or s3://BUCKET/FOLDER, and no other URL. For another store with S3's API, also set AWS_ENDPOINT_URL. "
            + "For a local folder of that name, which an earlier version may have filled, begin with ./";

    /// <summary>Reads a key: 32 bytes in Base64, as <c>openssl rand -base64 32</c> writes them.</summary>
    /// <exception cref="InvalidDataException">There is no key in it.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static ArchiveKey ReadKey(string file)
    {
        byte[] text = new byte[MaxKeyFileBytes];
        int length;
        try
        {
            using FileStream stream = File.OpenRead(file);
            length = stream.ReadAtLeast(text, text.Length, throwOnEndOfStream: false);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }

        byte[] key = new byte[Base64.GetMaxDecodedFromUtf8Length(length)];
        string trimmed = Encoding.ASCII.GetString(text, 0, length).Trim();
        return Convert.TryFromBase64String(trimmed, key, out int written) && written == ArchiveKey.Length
            ? new ArchiveKey(key.AsSpan(0, written))
            : throw new InvalidDataException(
                $"{file} should hold {ArchiveKey.Length} bytes in Base64; `openssl rand -base64 {ArchiveKey.Length}` makes such a key");
    }

    /// <summary>By name, so that only an application that uses S3 carries Amazon's SDK. The trimmer and the native compiler follow these constants.</summary>
    private static IArchiveStorage OpenS3(string location) =>
        Type.GetType("Veche.Hosting.Archiving.S3Storage, Veche.Archive.S3")?.GetMethod("Open")?.CreateDelegate<Func<string, IArchiveStorage>>()(location)
        ?? throw new IOException("an archive in S3 needs the package Veche.Archive.S3. Add it to the application");

    [GeneratedRegex(@"^\s*([A-Za-z0-9][A-Za-z0-9+.-]+:[/\\]|[\w.-]+@[\w.-]+:|[sS]3(:|//)|arn:)")]
    private static partial Regex Scheme();
}
