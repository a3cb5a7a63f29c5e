using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace Veche.Extensions;

/// <summary>A cache entry as it is stored: a format byte, three times in milliseconds, and the value.</summary>
/// <param name="Data">The value.</param>
/// <param name="Expires">When it expires unless it is written again. If it <see cref="SlidesByLease"/>, this is the absolute expiration.</param>
/// <param name="Sliding">The sliding window; null for none.</param>
/// <param name="Absolute">The absolute expiration; null for none.</param>
internal readonly record struct CachedValue(ReadOnlyMemory<byte> Data, DateTimeOffset Expires, TimeSpan? Sliding, DateTimeOffset? Absolute)
{
    /// <summary>Longer times count as never. etcd's leases end at about 285 years.</summary>
    public static readonly TimeSpan Forever = TimeSpan.FromDays(36_500);

    private const byte Form = 1;
    private const int HeaderBytes = 1 + (3 * sizeof(long));

    private static readonly long MaxMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly DateTimeOffset Never = DateTimeOffset.FromUnixTimeMilliseconds(MaxMs);

    /// <summary>Only the entry's lease measures the sliding window. In other entries the window ends at <see cref="Expires"/>.</summary>
    public bool SlidesByLease => Sliding is not null && Expires == (Absolute ?? Never);

    public static CachedValue New(ReadOnlyMemory<byte> data, DistributedCacheEntryOptions options, TimeSpan defaultSliding, DateTimeOffset now)
    {
        DateTimeOffset? absolute = options.AbsoluteExpirationRelativeToNow is { } fromNow ? Add(now, fromNow) : options.AbsoluteExpiration;
        if (absolute <= now)
        {
            throw new ArgumentOutOfRangeException(nameof(options), absolute, $"{nameof(options.AbsoluteExpiration)} must be in the future.");
        }

        TimeSpan? sliding = options.SlidingExpiration ?? (absolute is null ? defaultSliding : null);
        bool endsFirst = sliding is { } window && window < Forever && now + window < (absolute ?? Never);
        return new CachedValue(data, absolute ?? Never, endsFirst ? sliding : null, absolute);
    }

    /// <summary>Null when the bytes are not a cache entry.</summary>
    public static CachedValue? Read(ReadOnlyMemory<byte> stored)
    {
        ReadOnlySpan<byte> header = stored.Span;
        if (header.Length < HeaderBytes || header[0] != Form)
        {
            return null;
        }

        long expires = BinaryPrimitives.ReadInt64LittleEndian(header[1..]);
        long sliding = BinaryPrimitives.ReadInt64LittleEndian(header[9..]);
        long absolute = BinaryPrimitives.ReadInt64LittleEndian(header[17..]);
        return Math.Min(expires, Math.Min(sliding, absolute)) < 0 || Math.Max(expires, Math.Max(sliding, absolute)) > MaxMs
            ? null
            : new CachedValue(
                stored[HeaderBytes..],
                DateTimeOffset.FromUnixTimeMilliseconds(expires),
                sliding == 0 ? null : TimeSpan.FromMilliseconds(sliding),
                absolute == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(absolute));
    }

    public byte[] Write()
    {
        byte[] stored = new byte[HeaderBytes + Data.Length];
        stored[0] = Form;
        BinaryPrimitives.WriteInt64LittleEndian(stored.AsSpan(1), Expires.ToUnixTimeMilliseconds());
        BinaryPrimitives.WriteInt64LittleEndian(stored.AsSpan(9), Sliding is { } sliding ? (long)Math.Ceiling(sliding.TotalMilliseconds) : 0);
        BinaryPrimitives.WriteInt64LittleEndian(stored.AsSpan(17), Absolute?.ToUnixTimeMilliseconds() ?? 0);
        Data.CopyTo(stored.AsMemory(HeaderBytes));
        return stored;
    }

    public CachedValue UntilAbsolute() => this with { Expires = Absolute ?? Never };

    public CachedValue SlidingUntil(DateTimeOffset now, TimeSpan window) =>
        this with { Expires = Add(now, window) is var end && end > Absolute ? Absolute.Value : end };

    private static DateTimeOffset Add(DateTimeOffset now, TimeSpan time) => time < Forever ? now + time : Never;
}
