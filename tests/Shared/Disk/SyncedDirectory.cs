using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Veche.Tests;

/// <summary>
/// A temporary directory whose real sync system calls a test can fail or hold (<see cref="SyncTrap"/>). It remembers what each successful one covered, so it
/// can say what would survive a power loss. Paths are relative to it; its own is empty.
/// </summary>
internal sealed class SyncedDirectory : IDisposable
{
    public const int Interrupted = 4;
    public const int IOError = 5;
    public const int NoSpace = 28;

    /// <summary>Only so much of a file's content is compared: log segments are mostly zeros.</summary>
    private const int ComparedBytes = 1 << 20;

    private static readonly ConcurrentDictionary<string, SyncedDirectory> All = [];
    private static readonly Task<int> Run = Task.FromResult(0);

    private readonly ConcurrentDictionary<Inode, Dictionary<string, Inode?>> _syncedNames = [];
    private readonly ConcurrentDictionary<Inode, string?> _syncedContent = [];
    private readonly TaskCompletionSource<int> _released = new();
    private readonly string _root;
    private volatile Func<string, Task<int>> _rule = static _ => Run;

    public SyncedDirectory()
    {
        Assert.SkipUnless(SyncTrap.TryInstall(), "Needs Linux 5.19 with seccomp for trapping system calls.");
        _root = Directory.CreateTempSubdirectory("veche-synced-").FullName;
        lock (All)
        {
            All[$"/{Path.GetFileName(_root)}/"] = this;
            SyncTrap.Handler = Handle;
        }
    }

    /// <summary>Runs an operation once for each sync that it makes, in a new directory and with only that sync failing; last with none failing.</summary>
    /// <param name="operation">Gets the directory. The count begins when it calls <see cref="Arm"/>.</param>
    /// <returns>The number of syncs.</returns>
    public static async Task<int> FailEachSyncAsync(Func<SyncedDirectory, Task> operation)
    {
        for (int failing = 1; ; failing++)
        {
            using var directory = new SyncedDirectory { Failing = failing };
            await operation(directory);
            if (!directory.HasFailed)
            {
                return failing - 1;
            }
        }
    }

    private int Failing { get; init; }

    /// <summary>True once <see cref="FailEachSyncAsync"/> has failed its sync here.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>See <see cref="FailEachSyncAsync"/>.</summary>
    /// <param name="counts">Which syncs count; null for all.</param>
    public void Arm(Func<string, bool>? counts = null)
    {
        int seen = 0;
        Fail(path =>
        {
            bool fails = (counts is null || counts(path)) && ++seen == Failing;
            HasFailed |= fails;
            return fails;
        });
    }

    public string PathOf(string name) => Path.Combine(_root, name);

    /// <summary>From now on the chosen syncs fail, and no others. One thread asks, once for each call.</summary>
    public void Fail(Func<string, bool> chosen, int error = IOError) => _rule = path => chosen(path) ? Task.FromResult(error) : Run;

    /// <summary>From now on the chosen syncs wait for <see cref="Release"/>. Completes when the first one does.</summary>
    public Task HoldAsync(Func<string, bool> chosen)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _rule = path =>
        {
            if (!chosen(path))
            {
                return Run;
            }

            reached.TrySetResult();
            return _released.Task;
        };
        return reached.Task;
    }

    public void Release() => _released.TrySetResult(0);

    /// <summary>True when a power loss would leave the path as it is now: absent, or with its content and every name on the way to it.</summary>
    public bool IsDurable(string name)
    {
        string path = _root;
        foreach (string part in name.Split('/'))
        {
            if (InodeOf(path) is not { } parent
                || !_syncedNames.TryGetValue(parent, out Dictionary<string, Inode?>? names)
                || names.GetValueOrDefault(part) != InodeOf(Path.Combine(path, part)))
            {
                return false;
            }

            path = Path.Combine(path, part);
        }

        return !File.Exists(path) || (_syncedContent.TryGetValue(InodeOf(path)!.Value, out string? content) && content == ContentOf(path));
    }

    public void Dispose()
    {
        lock (All)
        {
            All.TryRemove($"/{Path.GetFileName(_root)}/", out _);
            SyncTrap.Handler = All.IsEmpty ? null : Handle;
        }

        Release();
        Directory.Delete(_root, recursive: true);
    }

    private static Task<int> Handle(string path)
    {
        path += "/";
        foreach ((string marker, SyncedDirectory directory) in All)
        {
            if (path.IndexOf(marker, StringComparison.Ordinal) is >= 0 and int at)
            {
                string name = path[(at + marker.Length)..].TrimEnd('/');
                Task<int> error = directory._rule(name);
                if (error is not { IsCompleted: true, Result: not 0 })
                {
                    directory.Remember(directory.PathOf(name));
                }

                return error;
            }
        }

        return Run;
    }

    private void Remember(string path)
    {
        if (InodeOf(path) is not { } inode)
        {
            return;
        }

        try
        {
            if (Directory.Exists(path))
            {
                _syncedNames[inode] = Directory.EnumerateFileSystemEntries(path).Distinct().ToDictionary(static entry => Path.GetFileName(entry), InodeOf);
            }
            else
            {
                _syncedContent[inode] = ContentOf(path);
            }
        }
        catch (DirectoryNotFoundException)
        {
            // Another thread has removed it meanwhile.
            _syncedNames.TryRemove(inode, out _);
        }
    }

    /// <summary>Opened by hand, because the framework would honour the writer's lock.</summary>
    private static string? ContentOf(string path)
    {
        const int ReadOnlyCloseOnExec = 0x80000;
        using var file = new SafeFileHandle(Open(path, ReadOnlyCloseOnExec), ownsHandle: true);
        if (file.IsInvalid)
        {
            return null;
        }

        long length = RandomAccess.GetLength(file);
        byte[] bytes = new byte[Math.Min(length, ComparedBytes)];
        return $"{length} {Convert.ToHexString(SHA256.HashData(bytes.AsSpan(0, RandomAccess.Read(file, bytes, 0))))}";
    }

    private static Inode? InodeOf(string path)
    {
        const int CurrentDirectory = -100, NumberAndBirth = 0x100 | 0x800;
        byte[] status = new byte[256];
        return Statx(CurrentDirectory, path, 0, NumberAndBirth, status) == 0 ? new(BitConverter.ToInt64(status, 32), BitConverter.ToInt32(status, 88)) : null;
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "statx")]
    private static extern int Statx(int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, int mask, [Out] byte[] status);

    /// <summary>A file, whatever it is renamed to. Numbers are used again, so the time of creation is part of it.</summary>
    private readonly record struct Inode(long Number, int BirthNanoseconds);
}
