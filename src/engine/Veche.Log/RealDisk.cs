using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

// Here the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>A directory of a real file system, held by one process at a time.</summary>
internal sealed class RealDisk : IDisk, IDisposable
{
    internal const string LockName = "lock";
    private readonly string _directory;
    private readonly FileStream _lock;

    /// <summary>Shared by calls that change the directory, and exclusive for giving it up.</summary>
#pragma warning disable CA2213 // A call that comes after Dispose needs it too.
    private readonly ReaderWriterLockSlim _changing = new();
#pragma warning restore CA2213
    private bool _isGivenUp;

    /// <summary>Opens a directory, creating it (for its owner alone) when it is missing.</summary>
    /// <exception cref="DirectoryInUseException">Another process has it.</exception>
    /// <exception cref="IOException">It cannot be created or written.</exception>
    public RealDisk(string directory)
    {
        _directory = Path.GetFullPath(directory);
        try
        {
            DurablePath.CreateDirectory(_directory);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException($"the data directory {_directory} cannot be created: {exception.Message}", exception);
        }

        try
        {
            _lock = PrivateFile.Open(Path.Combine(_directory, LockName), FileMode.OpenOrCreate, FileShare.None);
        }
        catch (IOException exception) when (IsLocked(exception))
        {
            throw new DirectoryInUseException($"another process is using the data directory {_directory}. Stop it, or give this member another directory.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"the data directory {_directory} cannot be written: {exception.Message}", exception);
        }
    }

    /// <inheritdoc/>
    public long FreeBytes => Do(() => Volume.FreeBytes(_directory));

    /// <inheritdoc/>
    public IReadOnlyList<string> List()
    {
        List<string> names = [];
        foreach (string path in Do(() => Directory.GetFiles(_directory)))
        {
            string name = Path.GetFileName(path);
            if (name != LockName)
            {
                names.Add(name);
            }
        }

        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public bool Exists(string name) => File.Exists(PathOf(name));

    /// <inheritdoc/>
    public IDiskFile Open(string name)
    {
        SafeFileHandle? handle = null;
        Change(() => handle = PrivateFile.OpenHandle(PathOf(name)));
        return new RealFile(_directory, handle!);
    }

    /// <inheritdoc/>
    public void Rename(string from, string to) => Change(() => DurablePath.Rename(PathOf(from), PathOf(to)));

    /// <inheritdoc/>
    public void Delete(string name) => Change(() => File.Delete(PathOf(name)));

    /// <inheritdoc/>
    public void SyncDirectory() => SyncDirectory(_directory);

    /// <summary>Makes the names in any directory survive a power loss, as <see cref="SyncDirectory()"/> does in one that is held.</summary>
    /// <exception cref="IOException">It failed.</exception>
    public static void SyncDirectory(string directory) => DiskSync.SyncDirectory(directory);

    /// <summary>Gives the directory up. From then on no file is opened, renamed or deleted: another owner may have it.</summary>
    public void Dispose()
    {
        _changing.EnterWriteLock();
        _isGivenUp = true;
        _changing.ExitWriteLock();
        _lock.Dispose();
    }

    private string PathOf(string name) => Path.Combine(_directory, name);

    /// <summary>The framework says of some failures that access is denied, which is no <see cref="IOException"/>; who uses a disk is promised one.</summary>
    private static T Do<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    private static void Do(Action action) => Do(() =>
    {
        action();
        return true;
    });

    private void Change(Action action)
    {
        _changing.EnterReadLock();
        try
        {
            if (_isGivenUp)
            {
                throw new IOException($"the data directory {_directory} was closed");
            }

            Do(action);
        }
        finally
        {
            _changing.ExitReadLock();
        }
    }

    /// <summary>By the error of Linux, macOS or Windows.</summary>
    private static bool IsLocked(IOException exception) => exception.HResult is 11 or 35 or unchecked((int)0x80070020);

    private static IOException Failed(string call) => new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    private sealed class RealFile(string directory, SafeFileHandle handle) : IDiskFile
    {
        private const int ZeroChunkBytes = 1 << 20;

        /// <summary>Linux caches a file in units as large as the writes that made it, and a later write makes a whole unit dirty.</summary>
        private const int ZeroWriteBytes = 4 << 10;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(long offset, Span<byte> buffer)
        {
            int total = 0;
            while (total < buffer.Length)
            {
                int read = ReadSome(offset + total, buffer[total..]);
                if (read == 0)
                {
                    break;
                }

                total += read;
            }

            return total;
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            try
            {
                RandomAccess.Write(handle, data, offset);
            }
            catch (UnauthorizedAccessException exception)
            {
                throw new IOException(exception.Message, exception);
            }
        }

        /// <inheritdoc/>
        /// <exception cref="LogFullException">There is no room for it, by whatever is counted: a quota does not show in <see cref="FreeBytes"/>.</exception>
        public void Preallocate(long length)
        {
            try
            {
                WriteZeros(length);
            }
            catch (IOException exception) when (Volume.IsFull(exception))
            {
                throw new LogFullException(exception.Message);
            }
        }

        /// <inheritdoc/>
        /// <exception cref="LogFullException">There is no room for it.</exception>
        public void Reserve(long length)
        {
            // Where the file system cannot do it, or the call fails for any other reason, writing the zeros succeeds or says why not.
            long position = Length;
            if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || NativeMethods.Allocate(handle, mode: 0, position, length - position) != 0)
            {
                // A call that fails may have allocated a part.
                Truncate(position);
                Preallocate(length);
            }
        }

        public void Truncate(long length) => Do(() => RandomAccess.SetLength(handle, length));

        public void Sync() => DiskSync.SyncData(handle, directory);

        public void Dispose() => handle.Dispose();

        private int ReadSome(long offset, Span<byte> buffer)
        {
            try
            {
                return RandomAccess.Read(handle, buffer, offset);
            }
            catch (UnauthorizedAccessException exception)
            {
                throw new IOException(exception.Message, exception);
            }
        }

        private void WriteZeros(long length)
        {
            // Written zeros, not a reservation: blocks that are only reserved cost a metadata write at the first sync after each use.
            long position = Length;
            byte[] zeros = new byte[ZeroWriteBytes];
            while (position < length)
            {
                int count = (int)Math.Min(ZeroChunkBytes, length - position);
                for (int written = 0; written < count; written += zeros.Length)
                {
                    Write(position + written, zeros.AsSpan(0, Math.Min(zeros.Length, count - written)));
                }

                WaitUntilWritten(position, count);
                position += count;
            }
        }

        /// <summary>
        /// Has a part of the file on its way to the disk before more is written. All of a segment at once would make everybody who syncs meanwhile wait for it.
        /// It makes nothing durable, which <see cref="Sync"/> does.
        /// </summary>
        private void WaitUntilWritten(long offset, long count)
        {
            if (OperatingSystem.IsLinux() && NativeMethods.SyncFileRange(handle, offset, count, NativeMethods.WriteAndWait) != 0
                && Marshal.GetLastPInvokeError() is not (NativeMethods.NotImplemented
                    or NativeMethods.NotSupported
                    or NativeMethods.InvalidArgument
                    or NativeMethods.IllegalSeek))
            {
                throw Failed("sync_file_range");
            }
        }
    }

    private static class NativeMethods
    {
        /// <summary>Wait for what is being written, write the rest, wait for it.</summary>
        public const uint WriteAndWait = 1 | 2 | 4;

        public const int InvalidArgument = 22;
        public const int IllegalSeek = 29;
        public const int NotImplemented = 38;
        public const int NotSupported = 95;

        [DllImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
        public static extern int SyncFileRange(SafeFileHandle file, long offset, long count, uint flags);

        [DllImport("libc", EntryPoint = "fallocate")]
        public static extern int Allocate(SafeFileHandle file, int mode, long offset, long count);
    }
}
