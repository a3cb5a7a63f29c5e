namespace Veche.Lab.Clients;

/// <summary>A write or a compare-and-set, and what its client knows of it.</summary>
internal sealed class Written(int number, Operation asked, int client, long callNs)
{
    /// <summary>Its place among all writes of the run.</summary>
    public int Number { get; } = number;

    public Operation Asked { get; } = asked;

    public string Key => Asked.Key;

    public string Value => Asked.Value;

    public int Client { get; } = client;

    public long CallNs { get; } = callNs;

    /// <summary>When the client knew, or gave up.</summary>
    public long EndNs { get; set; } = long.MaxValue;

    /// <summary>The address of the server that answered; -1 when none did.</summary>
    public int Server { get; set; } = -1;

    /// <summary>Null while there is no answer.</summary>
    public AnswerKind? Outcome { get; set; }

    /// <summary>The first read that saw it ended then.</summary>
    public long SeenNs { get; set; } = long.MaxValue;

    public bool IsAcknowledged => Outcome == AnswerKind.Done;

    public bool IsSeen => SeenNs != long.MaxValue;

    /// <summary>From then on every read has to show it, or a later write.</summary>
    public long KnownNs => Math.Min(SeenNs, IsAcknowledged ? EndNs : long.MaxValue);
}

/// <summary>A read that was answered.</summary>
/// <param name="Key">What was read.</param>
/// <param name="Value">Null when the key was not there.</param>
/// <param name="Of">The write that it saw; null for none, and when several wrote that value.</param>
/// <param name="Missed">The latest write that it had to show and did not; null for a read that is not stale.</param>
/// <param name="CallNs">When it was asked.</param>
/// <param name="EndNs">When it was answered.</param>
/// <param name="Server">Who answered.</param>
/// <param name="Client">Who asked.</param>
internal sealed record Seen(string Key, string? Value, Written? Of, Written? Missed, long CallNs, long EndNs, int Server, int Client);

/// <summary>The history of a run: every request of the background clients and of the script, with its answer. All verdicts are drawn from it.</summary>
internal sealed class Ledger
{
    private readonly List<Written> _writes = [];
    private readonly List<Written> _unique = [];
    private readonly List<Seen> _reads = [];
    private readonly Dictionary<string, List<Written>> _byKey = [];

    public IReadOnlyList<Written> Writes => _writes;

    /// <summary>The writes of keys that are written once.</summary>
    public IReadOnlyList<Written> Unique => _unique;

    public IReadOnlyList<Seen> Reads => _reads;

    /// <summary>Keys that may be written more than once, so that the order of their requests has to be checked.</summary>
    public SortedSet<string> Registers { get; } = new(StringComparer.Ordinal);

    /// <summary>How many writes were answered with success.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>The write that was answered with success last; null before the first.</summary>
    public Written? LastAcknowledged { get; private set; }

    public Written Begin(Operation asked, int client, long nowNs)
    {
        var written = new Written(_writes.Count, asked, client, nowNs);
        _writes.Add(written);
        if (!_byKey.TryGetValue(asked.Key, out List<Written>? ofKey))
        {
            _byKey.Add(asked.Key, ofKey = []);
        }

        ofKey.Add(written);
        if (asked.Origin == Origin.Keys)
        {
            _unique.Add(written);
        }
        else
        {
            Registers.Add(asked.Key);
        }

        return written;
    }

    public void End(Written written, AnswerKind outcome, long nowNs, int server)
    {
        (written.Outcome, written.EndNs, written.Server) = (outcome, nowNs, server);
        if (written.IsAcknowledged)
        {
            Acknowledged++;
            LastAcknowledged = written;
        }
    }

    public Seen Read(string key, string? value, long callNs, long nowNs, int server, int client)
    {
        List<Written> ofKey = _byKey.GetValueOrDefault(key) ?? [];
        Written? seen = ofKey.FindAll(written => written.Value == value) is [{ } only] ? only : null;
        Written? due = ofKey.FindLast(written => written.KnownNs < callNs);
        seen?.SeenNs = Math.Min(seen.SeenNs, nowNs);
        _reads.Add(new Seen(key, value, seen, due is null || Covers(value, due) ? null : due, callNs, nowNs, server, client));
        return _reads[^1];
    }

    /// <summary>True when a value is that of the write, or of another write that may have overwritten it: one that was not known before it began.</summary>
    /// <remarks>Of siblings, one is enough.</remarks>
    public bool Covers(string? value, Written written) =>
        value == written.Value
        || (value is not null && value.Split(Answer.SiblingSeparator).Any(sibling =>
            sibling == written.Value || _byKey[written.Key].FindLast(other => other.Value == sibling && other.KnownNs >= written.CallNs) is not null));
}
