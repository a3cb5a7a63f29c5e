using Veche.Lab.Clients;

namespace Veche.Lab.Verdicts;

/// <summary>
/// Judges what each client saw by what it knew: its own writes and reads, and with them all that their writers knew. The first are the guarantees of a
/// session, the second is causal consistency.
/// </summary>
internal sealed class SessionJudge
{
    private readonly Dictionary<int, Knowledge> _clients = [];

    /// <summary>For each write, how many writes its client knew of when it began: its causal past is that prefix of the client's list.</summary>
    private readonly int[] _causes;

    private readonly SortedSet<string> _forgotten = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _uncaused = new(StringComparer.Ordinal);

    private SessionJudge(Ledger ledger) => _causes = new int[ledger.Writes.Count];

    /// <summary>Keys that a client missed although it knew of them: by itself, and through others.</summary>
    public static (IReadOnlyList<string> Forgotten, IReadOnlyList<string> Uncaused) Of(Ledger ledger)
    {
        var judge = new SessionJudge(ledger);
        List<Happened> all = new((ledger.Writes.Count + ledger.Reads.Count) * 2);
        foreach (Written written in ledger.Writes)
        {
            all.Add(new Happened(written.CallNs, IsEnd: false, all.Count, written, null));
            all.Add(new Happened(written.EndNs, IsEnd: true, all.Count, written, null));
        }

        foreach (Seen read in ledger.Reads)
        {
            all.Add(new Happened(read.CallNs, IsEnd: false, all.Count, null, read));
            all.Add(new Happened(read.EndNs, IsEnd: true, all.Count, null, read));
        }

        // What is asked at the moment of an answer is not asked because of it.
        all.Sort(static (one, other) =>
            one.TimeNs != other.TimeNs ? one.TimeNs.CompareTo(other.TimeNs)
            : one.IsEnd != other.IsEnd ? one.IsEnd.CompareTo(other.IsEnd)
            : one.Number.CompareTo(other.Number));
        all.ForEach(judge.Take);
        return ([.. judge._forgotten], [.. judge._uncaused]);
    }

    private void Take(Happened happened)
    {
        Knowledge client = KnowledgeOf(happened.Read?.Client ?? happened.Written!.Client);
        switch (happened)
        {
            case { IsEnd: false, Written: { } written }:
                _causes[written.Number] = client.Known.Count;
                break;
            case { IsEnd: true, Written: { IsAcknowledged: true } written }:
                Learn(client, written);
                break;
            case { IsEnd: true, Read.Of: { } seen }:
                Learn(client, seen);
                break;
            case { IsEnd: false, Read: { } read } when Misses(read, client.LastOwn.GetValueOrDefault(read.Key)):
                _forgotten.Add(read.Key);
                break;
            case { IsEnd: false, Read: { } read } when Misses(read, client.Last.GetValueOrDefault(read.Key)):
                _uncaused.Add(read.Key);
                break;
        }
    }

    /// <summary>A read misses a write when it shows no value, or one from that write's causal past. Concurrent writes may win in either order.</summary>
    private bool Misses(Seen read, Written? known) =>
        known is not null
        && (read.Value is null || (read.Of is { } seen && KnowledgeOf(known.Client).Places.GetValueOrDefault(seen, int.MaxValue) < _causes[known.Number]));

    private void Learn(Knowledge client, Written written)
    {
        Knowledge writer = KnowledgeOf(written.Client);
        int merged = client.Merged.GetValueOrDefault(written.Client);
        for (; merged < _causes[written.Number]; merged++)
        {
            client.Add(writer.Known[merged]);
        }

        client.Merged[written.Client] = merged;
        client.Add(written);
        client.LastOwn[written.Key] = Later(client.LastOwn.GetValueOrDefault(written.Key), written);
    }

    private static Written Later(Written? one, Written other) => one?.Number > other.Number ? one : other;

    private Knowledge KnowledgeOf(int client)
    {
        if (!_clients.TryGetValue(client, out Knowledge? knowledge))
        {
            _clients.Add(client, knowledge = new Knowledge());
        }

        return knowledge;
    }

    /// <summary>A client asked, or was answered: with a write or with a read.</summary>
    private readonly record struct Happened(long TimeNs, bool IsEnd, int Number, Written? Written, Seen? Read);

    /// <summary>The writes that a client knows of, directly or through others.</summary>
    private sealed class Knowledge
    {
        /// <summary>In the order in which it learned of them.</summary>
        public List<Written> Known { get; } = [];

        /// <summary>Where each stands in <see cref="Known"/>.</summary>
        public Dictionary<Written, int> Places { get; } = [];

        /// <summary>How much of each other client's list it has taken over.</summary>
        public Dictionary<int, int> Merged { get; } = [];

        /// <summary>The latest known write of each key.</summary>
        public Dictionary<string, Written> Last { get; } = [];

        /// <summary>The same among those that it wrote or read itself.</summary>
        public Dictionary<string, Written> LastOwn { get; } = [];

        public void Add(Written written)
        {
            if (Places.TryAdd(written, Known.Count))
            {
                Known.Add(written);
                Last[written.Key] = Later(Last.GetValueOrDefault(written.Key), written);
            }
        }
    }
}
