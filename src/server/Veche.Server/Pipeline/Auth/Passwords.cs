using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Veche.Store;

namespace Veche.Server.Auth;

/// <summary>
/// Hashes of passwords, with bcrypt. Made to be slow, so it happens on few threads at once, beside those that serve: many who log in at the same
/// time wait for each other and not the others for them.
/// </summary>
/// <param name="cost">bcrypt's.</param>
/// <param name="slots">Limits how many hashes are computed at once. Default: half of the processors.</param>
internal sealed class Passwords(int cost, SemaphoreSlim? slots = null) : IDisposable
{
    /// <summary>What bcrypt can tell apart. Longer passwords are not taken any more, but etcd has hashes of some: there the first bytes count.</summary>
    private const int MaxBytes = 72;

    private const int MaxWaiting = 4096;
    private const int MaxKnown = 10_000;

    private static readonly StoreError TooLong = new(StoreErrorCode.Unknown, "bcrypt: password length exceeds 72 bytes");

    private readonly SemaphoreSlim _room = slots ?? new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Somebody's hash, for those who are nobody: refusing an unknown user takes as long as a wrong password.</summary>
    private readonly Lazy<string> _nobody = new(() => BCrypt.Net.BCrypt.HashPassword(string.Empty, cost));

    /// <summary>
    /// For each hash a digest of the password that fitted it, under a key that this process alone has. Tools that log in for each command need not wait for
    /// bcrypt each time; a wrong password always takes as long.
    /// </summary>
    private readonly ConcurrentDictionary<string, byte[]> _right = [];
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private int _waiting;

    /// <summary>The hash of a password, as requests carry it.</summary>
    /// <exception cref="StoreException">bcrypt cannot hash it.</exception>
    public Task<string> HashAsync(string password, CancellationToken cancellationToken) =>
        Encoding.UTF8.GetByteCount(password) > MaxBytes
            ? throw new StoreException(TooLong)
            : RunAsync(() => Convert.ToBase64String(Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(password, cost))), cancellationToken);

    /// <summary>Whether a password is the one that was hashed.</summary>
    public async ValueTask<bool> VerifyAsync(string password, ByteString? hash, CancellationToken cancellationToken)
    {
        if (hash is null)
        {
            await RunAsync(() => Verify(password, _nobody.Value), cancellationToken).ConfigureAwait(false);
            return false;
        }

        string hashed = hash.ToStringUtf8();
        byte[] digest = HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes(hashed + password));
        bool IsKnown() => _right.TryGetValue(hashed, out byte[]? right) && CryptographicOperations.FixedTimeEquals(right, digest);
        if (IsKnown())
        {
            return true;
        }

        // After a restart a whole fleet logs in with one password, and queues behind its first check.
        if (!await RunAsync(() => IsKnown() || Verify(password, hashed), cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        if (_right.Count >= MaxKnown)
        {
            _right.Clear();
        }

        _right[hashed] = digest;
        return true;
    }

    public void Dispose() => _room.Dispose();

    private static bool Verify(string password, string hash)
    {
        try
        {
            return BCrypt.Net.BCrypt.Verify(password, hash);
        }
        catch (Exception exception) when (exception is BCrypt.Net.SaltParseException or ArgumentException or FormatException)
        {
            // What is kept is no hash, so no password is the right one.
            return false;
        }
    }

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _waiting) > MaxWaiting)
        {
            Interlocked.Decrement(ref _waiting);
            throw new StoreException(new StoreError(StoreErrorCode.ResourceExhausted, "etcdserver: too many requests"));
        }

        try
        {
            await _room.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                return await Task.Run(work, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                _room.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
