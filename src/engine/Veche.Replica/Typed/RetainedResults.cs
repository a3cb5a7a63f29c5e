using System.Runtime.InteropServices;
using System.Text;

namespace Veche.Replica;

/// <summary>
/// The results that callers may still ask for, as part of the replicated state. When the table is full, the session with the smallest id expires.
/// Invariant: a session that was ever in the table is still there, or its id is at most <see cref="_expiredThrough"/>. So no request runs twice, whatever
/// the callers' clocks say.
/// </summary>
/// <param name="byArrival">The ids are hashes of string keys. The session that came first is dropped first, and a retry after that runs again.</param>
internal sealed class RetainedResults(bool byArrival = false)
{
    private const int OverheadBytes = 64;
    private const int LargestResultShare = 16;

    /// <summary>In place of a result's length. Earlier versions take it for a result that was too large, so they do not run a retry either.</summary>
    private const int FailedLength = -2;

    private static readonly CommandOutcome Failed = new(CommandStatus.Failed, default);

    private readonly Dictionary<UInt128, Session> _sessions = [];
    private readonly PriorityQueue<UInt128, UInt128> _oldest = new();
    private UInt128 _expiredThrough;
    private long _bytes;
    private ulong _arrivals;

    /// <summary>No typed command has been applied yet.</summary>
    public bool IsUnused => _sessions.Count == 0 && _expiredThrough == 0;

    /// <summary>Notes a request whose result is known. Null is that of a skipped one.</summary>
    public void Note(CommandEnvelope command, byte[]? result) =>
        Apply(command, string.Intern(Encoding.UTF8.GetString(command.Name)), result, static (_, known) => known);

    /// <summary>Runs a request unless it is a retry. When that throws, the table has changed only as the same request will change it again.</summary>
    public CommandOutcome Apply<T>(CommandEnvelope command, string name, T argument, Func<ReadOnlySpan<byte>, T, byte[]?> run)
    {
        if (!_sessions.TryGetValue(command.Session, out Session? session))
        {
            if (command.Session <= _expiredThrough)
            {
                return Expired();
            }

            session = Add(command.Session);
            session.CompletedBelow = byArrival ? command.Sequence : 0;
        }

        if (command.Sequence < session.CompletedBelow)
        {
            return Expired();
        }

        Complete(session, command.CompletedBelow);
        int position = session.Find(command.Sequence);
        if (position >= 0)
        {
            return session.Results[position] switch
            {
                { Command: var first } when first != name => new CommandOutcome(CommandStatus.Mismatch, default),
                { HasFailed: true } => Failed,
                { Result: { } first } => new CommandOutcome(CommandStatus.Duplicate, first),
                _ => Expired(),
            };
        }

        byte[]? result = run(command.Payload, argument);
        Keep(session, ~position, new Kept(command.Sequence, name, result?.Length <= command.MaxBytes / LargestResultShare ? result : null, result is null));
        Evict(command.MaxSessions, command.MaxBytes);
        return result is null ? Failed : new CommandOutcome(CommandStatus.Applied, result);
    }

    /// <summary>Copies the table now, and returns what writes the copy. Sorting and writing do not delay commands.</summary>
    public Action<Stream> Freeze()
    {
        UInt128 expiredThrough = _expiredThrough;
        (UInt128 Id, UInt128 Rank, long CompletedBelow, Kept[] Results)[] sessions =
            [.. _sessions.Select(static pair => (pair.Key, pair.Value.Rank, pair.Value.CompletedBelow, pair.Value.Results.ToArray()))];
        return destination =>
        {
            using var writer = new BinaryWriter(destination, Encoding.UTF8, leaveOpen: true);
            Write(writer, expiredThrough);
            writer.Write(sessions.Length);
            foreach ((UInt128 id, _, long completedBelow, Kept[] results) in sessions.OrderBy(static session => session.Rank))
            {
                Write(writer, id);
                writer.Write7BitEncodedInt64(completedBelow);
                writer.Write7BitEncodedInt(results.Length);
                foreach (Kept kept in results)
                {
                    writer.Write7BitEncodedInt64(kept.Sequence);
                    writer.Write(kept.Command);
                    writer.Write(kept.HasFailed ? FailedLength : kept.Result?.Length ?? -1);
                    writer.Write(kept.Result ?? []);
                }
            }
        };
    }

    /// <summary>Reads what <see cref="Freeze"/> wrote, and not a byte more.</summary>
    public static RetainedResults Read(Stream source, bool byArrival = false)
    {
        using var reader = new BinaryReader(source, Encoding.UTF8, leaveOpen: true);
        var table = new RetainedResults(byArrival) { _expiredThrough = ReadId(reader) };
        for (int sessions = reader.ReadInt32(); sessions > 0; sessions--)
        {
            Session session = table.Add(ReadId(reader));
            session.CompletedBelow = reader.Read7BitEncodedInt64();
            for (int results = reader.Read7BitEncodedInt(); results > 0; results--)
            {
                long sequence = reader.Read7BitEncodedInt64();
                string command = string.Intern(reader.ReadString());
                int length = reader.ReadInt32();
                byte[]? result = length >= 0 ? new byte[length] : null;
                source.ReadExactly(result);
                table.Keep(session, session.Results.Count, new Kept(sequence, command, result, length == FailedLength));
            }
        }

        return table;
    }

    private static void Write(BinaryWriter writer, UInt128 id)
    {
        writer.Write((ulong)(id >> 64));
        writer.Write((ulong)id);
    }

    private static UInt128 ReadId(BinaryReader reader) => new(reader.ReadUInt64(), reader.ReadUInt64());

    private CommandOutcome Expired() => new(CommandStatus.Expired, default) { ExpiredThrough = RequestId.ToGuid(_expiredThrough) };

    private Session Add(UInt128 id)
    {
        var session = new Session { Rank = byArrival ? ++_arrivals : id };
        _oldest.Enqueue(id, session.Rank);
        return _sessions[id] = session;
    }

    private void Keep(Session session, int position, Kept kept)
    {
        session.Results.Insert(position, kept);
        _bytes += kept.Bytes;
    }

    private void Complete(Session session, long below)
    {
        if (below > session.CompletedBelow)
        {
            session.CompletedBelow = below;
            int position = session.Find(below);
            Drop(session, position >= 0 ? position : ~position);
        }
    }

    private void Drop(Session session, int count)
    {
        for (int i = 0; i < count; i++)
        {
            _bytes -= session.Results[i].Bytes;
        }

        session.Results.RemoveRange(0, count);
    }

    private void Evict(int maxSessions, int maxBytes)
    {
        while ((_sessions.Count > maxSessions || _bytes > maxBytes) && _oldest.TryDequeue(out UInt128 id, out _))
        {
            Session session = _sessions[id];
            Drop(session, session.Results.Count);
            _sessions.Remove(id);
            _expiredThrough = byArrival ? 0 : id;
        }
    }

    /// <summary>An applied request. Its result is null when it was too large to keep.</summary>
    private readonly record struct Kept(long Sequence, string Command, byte[]? Result, bool HasFailed = false) : IComparable<Kept>
    {
        public int Bytes => OverheadBytes + (Result?.Length ?? 0);

        public int CompareTo(Kept other) => Sequence.CompareTo(other.Sequence);
    }

    private sealed class Session
    {
        /// <summary>The lowest expires first.</summary>
        public UInt128 Rank { get; init; }

        public long CompletedBelow { get; set; }

        /// <summary>In order of sequence.</summary>
        public List<Kept> Results { get; } = new(1);

        public int Find(long sequence) => CollectionsMarshal.AsSpan(Results).BinarySearch(new Kept(sequence, string.Empty, null));
    }
}
