using Google.Protobuf;
using Veche.Replica;
using Veche.Store.Directories;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Backups;

/// <summary>A store that is only read, and of which any block may be unreadable.</summary>
internal sealed class DamagedStore : IDisposable
{
    private readonly IKeyValueEngine _engine;
    private readonly IEngineView _view;

    /// <exception cref="IOException">It cannot be opened.</exception>
    public DamagedStore(string directory, StoreVolume? volume = null)
    {
        _engine = (volume ?? StoreVolume.Real).OpenEngine(directory, isOnlyRead: true);
        _view = _engine.OpenView();
        bool isReadable = TryGet([KeyLayout.Meta], out byte[]? meta);
        (IsEmpty, Meta) = (isReadable && meta is null, meta is null ? null : StoreMeta.Decode(meta));
    }

    /// <summary>Null when it cannot be read.</summary>
    public StoreMeta? Meta { get; }

    /// <summary>It never got a state, so its lack of a key says nothing.</summary>
    public bool IsEmpty { get; }

    public long Revision => Meta?.Revision ?? 0;

    /// <summary>False when that part is damaged.</summary>
    public bool TryGet(byte[] key, out byte[]? value) => Try(() => _view.Get(key), out value);

    /// <summary>Every pair of a kind; null when one is damaged.</summary>
    public List<(byte[] Key, byte[] Value)>? TryReadAll(byte kind)
    {
        List<(byte[], byte[])> ReadAll()
        {
            List<(byte[], byte[])> pairs = [];
            using IEngineIterator iterator = _view.OpenIterator();
            for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
            {
                pairs.Add((iterator.Key.ToArray(), iterator.Value.ToArray()));
            }

            return pairs;
        }

        return Try(ReadAll, out List<(byte[], byte[])>? all) ? all : null;
    }

    /// <summary>A key's newest version by the index; null when it is deleted or unknown. False when that part is damaged.</summary>
    public bool TryFindVersion(ByteString key, out Revision? version) => Try(
        () =>
        {
            byte[] last = KeyLayout.WriteIndex(new byte[KeyLayout.MaxIndexLength(key.Length)], key.Span, new Revision(long.MaxValue, 0)).ToArray();
            using IEngineIterator iterator = _view.OpenIterator();
            iterator.SeekForPrevious(last);
            return iterator.IsValid && KeyLayout.IsSameUserKey(last, iterator.Key) && iterator.Value[0] == 0
                ? KeyLayout.ReadIndexRevision(iterator.Key)
                : default(Revision?);
        },
        out version);

    /// <summary>The users' keys in Current or Index, in order, around what is damaged. The index has a key once for each version.</summary>
    public IEnumerable<ByteString> KeysOf(byte kind)
    {
        for (byte[]? from = [kind]; from is not null; from = SkipDamage(from))
        {
            using IEngineIterator iterator = _view.OpenIterator();
            iterator.Seek(from);
            for (; Try(() => iterator.IsValid, out bool isValid); iterator.Next())
            {
                if (!isValid || iterator.Key[0] != kind)
                {
                    yield break;
                }

                from = [.. iterator.Key, 0];
                byte[] room = new byte[iterator.Key.Length];
                yield return ByteString.CopyFrom(kind == KeyLayout.Index ? room.AsSpan(0, KeyLayout.ReadIndexUserKey(iterator.Key, room)) : iterator.Key[1..]);
            }
        }
    }

    public void Dispose()
    {
        _view.Dispose();
        _engine.Dispose();
    }

    private static bool Try<T>(Func<T> read, out T? value)
    {
        try
        {
            value = read();
            return true;
        }
        catch (StateDamagedException)
        {
            value = default;
            return false;
        }
    }

    /// <summary>The first place after a key from which the engine reads again; null when there is none in this kind.</summary>
    private byte[]? SkipDamage(byte[] bad)
    {
        // Raise ever earlier bytes of the key, until a seek succeeds.
        byte[]? good = Enumerable.Range(1, bad.Length).Reverse()
            .Select(length => FirstReadable(bad[..length], length < bad.Length ? bad[length] + 1 : 0))
            .FirstOrDefault(static found => found is not null);
        if (good is null or [.., 0])
        {
            return good;
        }

        // That step may have passed readable keys. Narrow it down, a byte at a time. The damaged keys may be longer than those around them.
        int maxLength = Math.Max(bad.Length, Seek(good)?.Length ?? 0) + 1024;
        for (byte[] below = [.. good[..^1], (byte)(good[^1] - 1)]; below.Length <= maxLength && !bad.AsSpan().StartsWith(below);)
        {
            byte[]? closer = FirstReadable(below, 0);
            if (closer is [.., 0])
            {
                return closer;
            }

            (good, below) = (closer ?? good, [.. below, closer is null ? byte.MaxValue : (byte)(closer[^1] - 1)]);
        }

        return good;
    }

    private byte[]? FirstReadable(byte[] prefix, int firstByte) => Enumerable.Range(firstByte, 256 - firstByte)
        .Select(next => (byte[])[.. prefix, (byte)next])
        .FirstOrDefault(candidate => Try(() => Seek(candidate), out _));

    private byte[]? Seek(byte[] key)
    {
        using IEngineIterator iterator = _view.OpenIterator();
        iterator.Seek(key);
        return iterator.IsValid ? iterator.Key.ToArray() : null;
    }
}
