using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Reads versions from the history. While they follow each other there, a step of an iterator replaces each look-up.</summary>
internal sealed class VersionReader(IEngineView view) : IDisposable
{
    /// <summary>A seek costs about as much as so many look-ups.</summary>
    private const int MinNeighbours = 4;

    private IEngineIterator? _history;
    private byte[] _buffer = [];
    private Revision _last;
    private int _neighbours;

    /// <summary>The key-value of a put, valid until the next call; empty when the history does not have it.</summary>
    public ReadOnlySpan<byte> Read(Revision version)
    {
        ReadOnlySpan<byte> key = KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], version, tombstone: false);
        bool isNext = version == new Revision(_last.Main, _last.Sub + 1) || version == new Revision(_last.Main + 1, 0);
        _last = version;
        _neighbours = isNext ? _neighbours + 1 : 0;
        if (_neighbours < MinNeighbours)
        {
            return view.Get(key, ref _buffer);
        }

        _history ??= MvccReader.OpenHistory(view);
        if (_neighbours == MinNeighbours)
        {
            _history.Seek(key);
        }
        else
        {
            _history.Next();
        }

        if (_history.IsValid && _history.Key.SequenceEqual(key))
        {
            return _history.Value;
        }

        _neighbours = 0;
        return view.Get(key, ref _buffer);
    }

    public void Dispose() => _history?.Dispose();
}
