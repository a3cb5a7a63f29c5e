using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Riak;

/// <summary>A value, with the dot that names its write: the coordinator, and how many writes of this key it had coordinated.</summary>
internal sealed record Sibling(string Value, long Actor, long Counter, long TimeNs);

/// <summary>The values of a key that no other write is known to supersede, and the version vector of all writes that went into them.</summary>
internal sealed class RiakObject(IReadOnlyList<Sibling> siblings, IReadOnlyDictionary<long, long> clock)
{
    public static readonly RiakObject Empty = new([], new Dictionary<long, long>());

    private readonly IReadOnlyList<Sibling> _siblings = siblings;
    private readonly IReadOnlyDictionary<long, long> _clock = clock;

    /// <summary>D6: what a client is shown; null for no value.</summary>
    public string? Show(bool allowMult) =>
        _siblings.Count == 0 ? null
        : allowMult ? string.Join(Answer.SiblingSeparator, _siblings.Select(static sibling => sibling.Value).Distinct().Order(StringComparer.Ordinal))
        : _siblings.MaxBy(static sibling => (sibling.TimeNs, sibling.Actor, sibling.Counter))!.Value;

    /// <summary>True when this has seen every write that the other has.</summary>
    public bool Descends(RiakObject other) => other._clock.All(entry => _clock.GetValueOrDefault(entry.Key) >= entry.Value);

    /// <summary>D3: a sibling stays unless the other side has seen it and no longer has it, which means that a write there superseded it.</summary>
    public RiakObject Merge(RiakObject other) =>
        Descends(other) ? this
        : other.Descends(this) ? other
        : new([.. _siblings.Where(sibling => other._siblings.Contains(sibling) || !other.HasSeen(sibling)), .. other._siblings.Where(sibling => !HasSeen(sibling))], Joined(other));

    /// <summary>D2: a write supersedes exactly what its context had seen.</summary>
    public RiakObject Put(RiakObject context, string value, long actor, long timeNs)
    {
        Dictionary<long, long> joined = Joined(context);
        joined[actor] = joined.GetValueOrDefault(actor) + 1;
        return new RiakObject([.. _siblings.Where(sibling => !context.HasSeen(sibling)), new Sibling(value, actor, joined[actor], timeNs)], joined);
    }

    private bool HasSeen(Sibling sibling) => _clock.GetValueOrDefault(sibling.Actor) >= sibling.Counter;

    private Dictionary<long, long> Joined(RiakObject other)
    {
        Dictionary<long, long> joined = new(_clock);
        foreach ((long actor, long counter) in other._clock)
        {
            joined[actor] = Math.Max(counter, joined.GetValueOrDefault(actor));
        }

        return joined;
    }
}
