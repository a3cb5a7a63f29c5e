using Veche.Api;
using Veche.Server.Semantics;

namespace Veche.Store.Reading;

/// <summary>What a read asks of the leader before it is served. The default is a linearizable read's.</summary>
/// <param name="AllowLease">The leader may answer from its lease.</param>
/// <param name="MaxEntriesBehind">How many committed entries the state may lack.</param>
internal readonly record struct ReadQuestion(bool AllowLease = false, long MaxEntriesBehind = 0);

/// <summary>Decides whether a member may serve a read from its state. The server and the simulator both run it, and hand in the time.</summary>
internal sealed class ReadPolicy
{
    private readonly Freshness _freshness = new();

    /// <summary>The request's own concern, else <c>stale</c> for a serializable read, else that of its keys.</summary>
    /// <exception cref="FormatException">The request's concern is unknown.</exception>
    public static ReadConcern ConcernOf(string? asked, ReadRules rules, RangeRequest range) =>
        Chosen(asked, range.Serializable) ?? (rules.IsPlain ? ReadConcern.Linearizable : rules.For(range.Key, range.RangeEnd));

    /// <summary>The same for a transaction. One that only compares is serializable, as in etcd, unless the operator has set a default.</summary>
    public static ReadConcern ConcernOf(string? asked, ReadRules rules, TxnRequest transaction) =>
        Chosen(asked, RequestValidator.IsSerializable(transaction) && !(rules.IsSet && OnlyCompares(transaction)))
        ?? (rules.IsPlain ? ReadConcern.Linearizable : rules.For(transaction));

    /// <summary>How long a bounded read waits for the leader: an election timeout to notice its loss, and without <c>degrade</c> one to elect the next.</summary>
    public static int PatienceMs(ReadConcern concern, bool knowsLeader, int electionTimeoutMs) =>
        (!concern.Degrades ? 2 : knowsLeader ? 1 : 0) * electionTimeoutMs;

    /// <summary>What the leader must confirm first; null when the state is good enough as it is. The request's token is awaited in either case.</summary>
    public ReadQuestion? QuestionFor(ReadConcern concern, long nowNs, long appliedIndex) => concern switch
    {
        { Level: ReadLevel.Linearizable } => new ReadQuestion(),
        { Level: ReadLevel.Lease } => new ReadQuestion(AllowLease: true),
        { MaxAgeMs: { } maxAgeMs } when AsOfNs(appliedIndex) is not { } asOfNs || nowNs - asOfNs > maxAgeMs * 1_000_000 => new ReadQuestion(),

        // Even a young state may lack any number of revisions. An entry makes one at most, so a bound on entries is one on revisions.
        { MaxRevisions: { } maxRevisions } => new ReadQuestion(MaxEntriesBehind: maxRevisions),
        _ => null,
    };

    /// <summary>A question was answered, and the state has caught up as far as it asked.</summary>
    public void Confirmed(ReadQuestion question, long askedNs, long appliedIndex)
    {
        // A lease rests on clocks, and an age must not.
        if (!question.AllowLease)
        {
            _freshness.Confirmed(askedNs, appliedIndex + question.MaxEntriesBehind);
        }
    }

    /// <summary>The moment from before which the state lacks nothing; null when that is not known.</summary>
    public long? AsOfNs(long appliedIndex) => _freshness.AsOfNs(appliedIndex);

    private static ReadConcern? Chosen(string? asked, bool isSerializable) =>
        asked is not null ? ReadConcern.Parse(asked) : isSerializable ? new ReadConcern(ReadLevel.Stale) : null;

    private static bool OnlyCompares(TxnRequest transaction) => transaction is { Compare.Count: > 0, Success.Count: 0, Failure.Count: 0 };
}
