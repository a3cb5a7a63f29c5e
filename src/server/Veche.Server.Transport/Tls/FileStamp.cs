using System.Security.Cryptography;

namespace Veche.Server.Tls;

/// <summary>Tells whether a file's content has changed. Names, times and lengths do not: a renewal may swap any link on the way to it.</summary>
internal sealed class FileStamp(string path)
{
    /// <summary>A longer file, such as a large revocation list, is not hashed at every handshake while its time and length stay.</summary>
    private const int MaxSmallBytes = 64 << 10;

    private (long Length, DateTime Written) _seen;
    private string _hash = string.Empty;

    /// <param name="isThorough">Also hashes a long file that looks unchanged.</param>
    public string Read(bool isThorough)
    {
        try
        {
            // A pipe or a device has no length, and reading it would take its content from the loader.
            using FileStream? file = new FileInfo(path) is { Length: 0, LinkTarget: null }
                ? null
                : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            if (file is not { CanSeek: true, Length: > 0 })
            {
                return "empty";
            }

            (long Length, DateTime Written) now = (file.Length, File.GetLastWriteTimeUtc(file.SafeFileHandle));
            if (isThorough || now.Length <= MaxSmallBytes || now != _seen)
            {
                (_hash, _seen) = (Convert.ToHexString(SHA256.HashData(file)), now);
            }

            return _hash;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The loader says why.
            return "unreadable";
        }
    }
}
