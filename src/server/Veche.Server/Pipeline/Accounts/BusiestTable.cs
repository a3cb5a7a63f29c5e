using Google.Protobuf;

namespace Veche.Server.Accounts;

/// <summary>
/// The recent traffic of the busiest names, in fixed memory. It is set-associative: a new name replaces the lightest of the eight that share its hash. So
/// a crowd of rare names displaces only its own kind, and no name is charged with another's traffic. Not thread-safe.
/// </summary>
internal sealed class BusiestTable
{
    public const int MaxNames = 1024;
    public const int WindowSeconds = 5;

    private const int Ways = 8;

    private readonly Row?[] _rows = new Row?[MaxNames];

    /// <summary>Calls come in runs from one client, which then need no hash.</summary>
    private Row? _last;

    public void Add(ReadOnlySpan<byte> name, in Traffic traffic, long nowMs)
    {
        long second = nowMs / 1000;
        if (_last is null || !_last.Name.SequenceEqual(name))
        {
            _last = Find(name, second);
        }

        _last.Add(traffic, second);
    }

    public List<(ByteString Name, Traffic Traffic)> Read(long nowMs) =>
        [.. _rows.OfType<Row>().Select(row => (ByteString.CopyFrom(row.Name), Sum: row.Sum(nowMs))).Where(static row => row.Sum != default)];

    private Row Find(ReadOnlySpan<byte> name, long second)
    {
        // Seeded for each process, so a client cannot choose whom it displaces.
        var hasher = default(HashCode);
        hasher.AddBytes(name);
        int hash = hasher.ToHashCode(), first = hash & (MaxNames - Ways);
        Row? lightest = null;
        for (int i = first; i < first + Ways && (i == first || _rows[i - 1] is { IsUsed: true }); i++)
        {
            Row row = _rows[i] ??= new Row();
            if (row.Hash == hash && row.Name.SequenceEqual(name))
            {
                return row;
            }

            row.MoveTo(second);
            lightest = lightest is null || row.Weight < lightest.Weight ? row : lightest;
        }

        lightest!.Rename(name, hash);
        return lightest;
    }

    private sealed class Row
    {
        /// <summary>A ring. The current second and the oldest are each partly in the window.</summary>
        private readonly Traffic[] _seconds = new Traffic[WindowSeconds + 1];
        private byte[] _name = [];
        private int _length;
        private long _second;

        public ReadOnlySpan<byte> Name => _name.AsSpan(0, _length);

        public bool IsUsed { get; private set; }

        public int Hash { get; private set; }

        public long Weight { get; private set; }

        public void Rename(ReadOnlySpan<byte> name, int hash)
        {
            _name = _name.Length < name.Length ? new byte[name.Length] : _name;
            name.CopyTo(_name);
            Array.Clear(_seconds);
            (_length, Hash, Weight, IsUsed) = (name.Length, hash, 0, true);
        }

        public void Add(in Traffic traffic, long second)
        {
            MoveTo(second);
            At(_second) += traffic;
            Weight += traffic.Weight;
        }

        public Traffic Sum(long nowMs)
        {
            MoveTo(nowMs / 1000);
            Traffic oldest = At(_second + 1).Times(1 - (nowMs % 1000 / 1000.0));
            return Enumerable.Range(2, WindowSeconds).Aggregate(oldest, (sum, ahead) => sum + At(_second + ahead));
        }

        public void MoveTo(long second)
        {
            for (_second = Math.Max(_second, second - _seconds.Length); _second < second;)
            {
                Weight -= At(++_second).Weight;
                At(_second) = default;
            }
        }

        private ref Traffic At(long second) => ref _seconds[second % (WindowSeconds + 1)];
    }
}
