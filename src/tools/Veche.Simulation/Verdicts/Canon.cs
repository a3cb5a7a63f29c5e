using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;

namespace Veche.Simulation.Verdicts;

/// <summary>
/// The one history that all members must agree on: which entry was committed at each index, and which entries ever were appended. Whoever
/// comes first writes it; everybody else is compared.
/// </summary>
internal sealed class Canon
{
    /// <summary>By index, the term of the entry that is committed there, and the term of the member that first knew it to be.</summary>
    private LongList<(long Term, long KnownIn)> _committed = new();

    /// <summary>By index, the entry that was appended first there. Most are the only ones.</summary>
    private LongList<Appended> _appended = new();

    /// <summary>Every other entry that was appended.</summary>
    private readonly Dictionary<(long Index, long Term), Appended> _others = [];
    private readonly List<(long Index, Configuration Configuration)> _configurations = [];

    /// <summary>The numbers of the committed commands of each member, in their order.</summary>
    private readonly Dictionary<MemberId, List<long>> _commands = [];

    private readonly record struct Appended(long Term, long PreviousTerm, EntryKind Kind, ReadOnlyMemory<byte> Data);

    /// <summary>The highest index known committed by anybody.</summary>
    public long CommittedIndex => _committed.Count;

    /// <summary>Added to an index, gives the entry's number in the whole history, across restores.</summary>
    public long Offset { get; private set; }

    /// <summary>The configuration that the cluster began with.</summary>
    public Configuration Founders { get; init; } = Configuration.Empty;

    /// <summary>Members that hold no data: those of the founders, and those that joined as such.</summary>
    public HashSet<MemberId> Witnesses { get; } = [];

    /// <summary>The configuration in force at a committed index.</summary>
    public Configuration ConfigurationAt(long index)
    {
        for (int i = _configurations.Count - 1; i >= 0; i--)
        {
            if (_configurations[i].Index <= index)
            {
                return _configurations[i].Configuration;
            }
        }

        return Founders;
    }

    /// <summary>
    /// True when a configuration is the one in force at a committed index. Who joins does not know of the founders: until its log changes the
    /// configuration, it goes by none.
    /// </summary>
    public bool IsInForce(Configuration configuration, long index) =>
        configuration.Equals(ConfigurationAt(index))
        || (configuration.AllMembers.Count == 0 && (_configurations.Count == 0 || _configurations[0].Index > index));

    /// <summary>A new log begins. Its first entry stands for all that was committed, and has a configuration that no entry has brought.</summary>
    public void Restored(Configuration founders)
    {
        LogPosition first = Lineage.Restored;
        Offset += CommittedIndex - first.Index;
        _committed = [(first.Term, first.Term)];
        _appended = [new Appended(first.Term, 0, EntryKind.Configuration, default)];
        _others.Clear();
        _configurations.Clear();
        _configurations.Add((first.Index, founders));
    }

    /// <summary>The number of an entry in the whole history. A member that has applied nothing has none of the restored state either.</summary>
    public long NumberOf(long index) => index == 0 ? 0 : Offset + index;

    public long CommittedTerm(long index) => index == 0 ? 0 : _committed[(int)index - 1].Term;

    /// <summary>The term of the member that first knew an entry to be committed: it was committed in this term or before.</summary>
    public long CommittedIn(long index) => _committed[(int)index - 1].KnownIn;

    /// <summary>An entry is on its way into a log. Returns what is wrong with it, or null.</summary>
    public string? Append(in Entry entry, long previousTerm, bool isWitness = false)
    {
        if (TryFind(entry.Index, entry.Term, out Appended known))
        {
            if (known.PreviousTerm != previousTerm)
            {
                return $"entry {entry.Position} follows term {previousTerm} here and term {known.PreviousTerm} elsewhere";
            }

            if (isWitness && entry.Kind == EntryKind.Command && !IsAboutMembers(entry.Data))
            {
                return known.Kind != entry.Kind || !entry.Data.IsEmpty ? $"a witness holds what entry {entry.Position} says" : null;
            }

            // The same buffer needs no look at its bytes.
            return known.Kind == entry.Kind && (known.Data.Equals(entry.Data) || known.Data.Span.SequenceEqual(entry.Data.Span))
                ? null
                : $"entry {entry.Position} has other contents here than elsewhere";
        }

        var appended = new Appended(entry.Term, previousTerm, entry.Kind, entry.Data);
        if (entry.Index == _appended.Count + 1)
        {
            _appended.Add(appended);
        }
        else
        {
            _others.Add((entry.Index, entry.Term), appended);
        }

        return null;
    }

    private static bool IsAboutMembers(ReadOnlyMemory<byte> data) =>
        CommandHeader.TryRead(data, out _, out _, out ReadOnlyMemory<byte> command)
        && Command.Parser.ParseFrom(command.Span).BodyCase is Command.BodyOneofCase.Member or Command.BodyOneofCase.MemberUpdate;

    private bool TryFind(long index, long term, out Appended appended)
    {
        if (index > 0 && index <= _appended.Count && _appended[(int)index - 1] is var first && first.Term == term)
        {
            appended = first;
            return true;
        }

        return _others.TryGetValue((index, term), out appended);
    }

    /// <summary>The contents of a committed entry.</summary>
    public (EntryKind Kind, ReadOnlyMemory<byte> Data) EntryAt(long index)
    {
        return TryFind(index, CommittedTerm(index), out Appended appended)
            ? (appended.Kind, appended.Data)
            : throw new ArgumentOutOfRangeException(nameof(index), index, "Nothing is committed there.");
    }

    /// <summary>A member in a term says that the entry at an index is committed with this term. Returns what is wrong with that, or null.</summary>
    public string? Commit(long index, long term, long inTerm)
    {
        if (index <= _committed.Count)
        {
            long known = CommittedTerm(index);
            return known == term ? null : $"index {index} is committed with term {term} here and with term {known} elsewhere";
        }

        if (index != _committed.Count + 1)
        {
            return $"index {index} is committed before {_committed.Count + 1}";
        }

        if (!TryFind(index, term, out Appended appended))
        {
            return $"an entry was committed at {index} in term {term} that no leader appended";
        }

        if (appended.Kind == EntryKind.Command
            && CommandHeader.TryRead(appended.Data, out MemberId origin, out long sequence, out _)
            && !IsFirst(origin, sequence))
        {
            return $"command {sequence} of {origin} is committed a second time, at {index}";
        }

        if (appended.Kind == EntryKind.Configuration && ConfigurationEntry.TryDecode(appended.Data, out Configuration? configuration, out _))
        {
            _configurations.Add((index, configuration));
        }

        _committed.Add((term, inTerm));
        return null;
    }

    /// <summary>True when no command of this number was committed before. Most come in the order of their numbers.</summary>
    private bool IsFirst(MemberId origin, long sequence)
    {
        if (!_commands.TryGetValue(origin, out List<long>? numbers))
        {
            _commands.Add(origin, numbers = []);
        }

        if (numbers.Count == 0 || numbers[^1] < sequence)
        {
            numbers.Add(sequence);
            return true;
        }

        int place = numbers.BinarySearch(sequence);
        if (place < 0)
        {
            numbers.Insert(~place, sequence);
        }

        return place < 0;
    }
}
