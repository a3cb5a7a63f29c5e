using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Veche.Log;

namespace Veche.Replica.Integrity;

/// <summary>Hashes a state while it is saved, as <see cref="StateComparison"/> says. It finds accidents, and is no defence against a member that lies.</summary>
/// <param name="isExact">Otherwise in any order.</param>
/// <param name="shape">Of the JSON, where it is known.</param>
/// <param name="cancellationToken">Makes the next write throw.</param>
/// <param name="isShared">Which of the shape's paths count; null for all. Computed properties never do.</param>
internal sealed class StateDigest(bool isExact, JsonShape? shape, CancellationToken cancellationToken, Func<string, bool>? isShared = null)
    : BlockStream(64 << 10)
{
    public const int MaxParts = 4096;

    /// <summary>The only part that is <see cref="Recorded"/> of a state without a shape.</summary>
    public const string Whole = "@whole";

    private const ulong Seed = 0xCBF29CE484222325;

    private static readonly ulong[] OfByte = [.. Enumerable.Range(1, 256).Select(static value => Mix((ulong)value))];

    /// <summary>How gzip, zlib, zip, Zstandard, LZ4 and SQLite files begin.</summary>
    private static readonly byte[][] Containers =
        [[0x1F, 0x8B, 0x08], [0x78, 0x9C], [0x78, 0xDA], [0x50, 0x4B, 0x03, 0x04], [0x28, 0xB5, 0x2F, 0xFD], [0x04, 0x22, 0x4D, 0x18], [.. "SQLite format"u8]];

    private readonly ArrayBufferWriter<byte> _unread = new();
    private readonly Stack<Container> _enclosing = new();
    private JsonReaderState _reader = new(new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = 1024 });
    private Container _current = new() { Inner = shape, Path = shape?.Path };
    private ulong _bytes = Seed;
    private ulong _values;
    private bool _isJson = !isExact;
    private bool? _isContainer;

    /// <summary>A long value is read again only when its bytes have doubled.</summary>
    private int _readAgainAt;

    /// <summary>False for a format in which another order gives other bytes altogether. Known after <see cref="Complete"/>.</summary>
    public bool IsComparable => isExact || _isContainer != true;

    /// <summary>By path, a hash of the values and the dictionary keys that lead to them. Null, 0 and false count as missing. Empty without a shape.</summary>
    public Dictionary<string, ulong> Parts { get; } = [];

    /// <summary>What later code is compared with; null for nothing. A new property of JSON does not show while it is null, 0 or false.</summary>
    public Dictionary<string, ulong>? Recorded => isExact || !IsComparable ? null : shape is null ? new() { [Whole] = _isJson ? _values : _bytes } : Parts;

    /// <summary>The first path of <paramref name="expected"/> with another hash, as messages name it; null when there is none.</summary>
    public static string? FirstDifference(
        IReadOnlyDictionary<string, ulong> expected, IReadOnlyDictionary<string, ulong> actual, Func<string, bool>? counts = null) => expected
        .Where(part => part.Value != actual.GetValueOrDefault(part.Key) && (part.Key.Length == 0 || counts?.Invoke(part.Key) != false))
        .Select(static part => Capabilities.State + part.Key)
        .Min(StringComparer.Ordinal);

    /// <summary>The finalizer of SplitMix64.</summary>
    public static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }

    /// <summary>FNV-1a.</summary>
    public static ulong InOrder(ReadOnlySpan<byte> bytes, ulong hash = Seed)
    {
        foreach (byte value in bytes)
        {
            hash = (hash ^ value) * 0x100000001B3;
        }

        return hash;
    }

    public static ulong InAnyOrder(ReadOnlySpan<byte> bytes, ulong hash = Seed)
    {
        foreach (byte value in bytes)
        {
            hash += OfByte[value];
        }

        return hash;
    }

    public ulong Complete()
    {
        EndContent();
        ReadJson(isFinal: true);
        return _isJson ? _current.Hash : _bytes;
    }

    protected override void WriteBlock(Span<byte> block)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ReadOnlySpan<byte> content = block[HeaderLength..];
        _isContainer ??= IsContainer(content);
        _bytes = isExact ? InOrder(content, _bytes) : InAnyOrder(content, _bytes);
        if (_isJson)
        {
            _unread.Write(content);
            ReadJson(isFinal: false);
        }
    }

    private static bool IsContainer(ReadOnlySpan<byte> start)
    {
        foreach (byte[] magic in Containers)
        {
            if (start.StartsWith(magic))
            {
                return true;
            }
        }

        return false;
    }

    private void ReadJson(bool isFinal)
    {
        if (!_isJson || (!isFinal && _unread.WrittenCount < _readAgainAt))
        {
            return;
        }

        var reader = new Utf8JsonReader(_unread.WrittenSpan, isFinal, _reader);
        try
        {
            while (reader.Read())
            {
                Add(ref reader);
            }
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            _isJson = false;
            return;
        }

        byte[] rest = _unread.WrittenSpan[(int)reader.BytesConsumed..].ToArray();
        (_reader, _readAgainAt) = (reader.CurrentState, 2 * rest.Length);
        _unread.ResetWrittenCount();
        _unread.Write(rest);
    }

    private void Add(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject or JsonTokenType.StartArray:
                JsonShape? inner = _current.Inner;
                _enclosing.Push(_current);
                _current = new Container
                {
                    Shape = inner,
                    Inner = inner?.Element,
                    IsOrdered = reader.TokenType == JsonTokenType.StartArray && inner is { Element: not null, IsSet: false } && !_current.IsDerived,
                    IsInDerived = _current.IsDerived,
                    IsDerived = _current.IsDerived,
                    Path = _current.Path,
                    IsInParts = _current.Path is not null,
                    Keys = _current.Keys + _current.Key,
                    Hash = (ulong)reader.TokenType,
                };
                break;

            case JsonTokenType.PropertyName:
                _current.Name = InOrder(reader.ValueSpan);
                if (_current.Shape is { Info.Kind: JsonTypeInfoKind.Object } owner)
                {
                    BeginProperty(owner, reader.GetString()!);
                }
                else
                {
                    _current.Key = _current.Name;
                    AddPart(Seed);
                }

                break;

            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                ulong hash = _current.Hash;
                _current = _enclosing.Pop();
                _current.Add(hash);
                break;

            default:
                ulong value = InOrder(reader.ValueSpan) + (ulong)reader.TokenType;
                _current.Add(value);
                ulong counted = reader.TokenType is JsonTokenType.Null or JsonTokenType.False || reader.ValueSpan is [(byte)'0'] ? 0 : value;
                AddPart(counted);
                _values += shape is null ? Placed(counted) : 0;
                if (_current.IsDiscriminator)
                {
                    _current.Variant = _current.Shape!.Variants.GetValueOrDefault(Encoding.UTF8.GetString(reader.ValueSpan)).Value;
                }

                break;
        }
    }

    private void BeginProperty(JsonShape owner, string name)
    {
        JsonShape.Property? declared = owner.Properties.GetValueOrDefault(name);
        JsonShape.Property? property = declared ?? _current.Variant?.Properties.GetValueOrDefault(name);
        string path = property?.Path ?? $"{(_current.Variant ?? owner).Path}.{name}";
        bool counts = property?.IsStored != false && isShared?.Invoke(path) != false;
        _current.Inner = property?.Value;
        _current.IsDiscriminator = name == owner.Discriminator;
        _current.IsDerived = _current.IsInDerived || declared is null;
        _current.IsSkipped = property is not null && !counts;
        _current.Path = counts && _current.IsInParts ? path : null;
    }

    private void AddPart(ulong value)
    {
        if (_current.Path is { } path && (Parts.Count < MaxParts || Parts.ContainsKey(path)))
        {
            CollectionsMarshal.GetValueRefOrAddDefault(Parts, path, out _) += Placed(value);
        }
    }

    private ulong Placed(ulong value) => value == 0 ? 0 : Mix(value ^ Mix(_current.Keys + _current.Key));

    /// <summary>An object or an array that is being read, or the whole text.</summary>
    private struct Container
    {
        public JsonShape? Shape;

        /// <summary>Of the next value.</summary>
        public JsonShape? Inner;
        public ulong Name;
        public ulong Hash;
        public bool IsOrdered;

        /// <summary>The derived type that the discriminator has named.</summary>
        public JsonShape? Variant;
        public bool IsDiscriminator;

        /// <summary>The next value is, and this one is, within a property of a derived type. Members have always hashed lists there in any order.</summary>
        public bool IsDerived, IsInDerived;

        /// <summary>The next value does not count.</summary>
        public bool IsSkipped;

        /// <summary>The part that the next value belongs to; null for none.</summary>
        public string? Path;
        public bool IsInParts;

        /// <summary>Of the dictionary keys that lead here, and of the next value's.</summary>
        public ulong Keys, Key;

        public void Add(ulong value)
        {
            if (!IsSkipped)
            {
                Hash = (IsOrdered ? Mix(Hash) : Hash) + Mix(Mix(value) ^ Name);
            }
        }
    }
}
