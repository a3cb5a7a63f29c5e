using System.Buffers.Text;
using System.Text;
using Veche.Archive;

namespace Veche.Server.Archiving;

/// <summary>Opens archives and their keys by what people call them.</summary>
internal static class ArchiveLocation
{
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

        return IsS3(location) ? new S3Storage(location, AwsEnvironment.OfProcess) : new DirectoryStorage(location);
    }

    internal static bool IsS3(string location) => location.StartsWith(S3Storage.Scheme, StringComparison.Ordinal);

    /// <summary>Why a location cannot mean what it says; null when it can. It is not quoted: a URL may hold a password.</summary>
    internal static string? ProblemOf(string location) => IsS3(location) || !Options.Paths.IsUrl(location)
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
}
