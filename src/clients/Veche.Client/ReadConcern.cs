using System.Globalization;

namespace Veche.Client;

/// <summary>How stale a read may be. Weaker levels are faster and more available.</summary>
public sealed record ReadConcern
{
    private ReadConcern(string text) => Text = text;

    /// <summary>Sees every write that was acknowledged before the read started. The servers' default.</summary>
    public static ReadConcern Linearizable { get; } = new("linearizable");

    /// <summary>Linearizable by the leader's lease. Servers without a bound on clock drift reject it.</summary>
    public static ReadConcern Lease { get; } = new("lease");

    /// <summary>Sees at least what this client has written and read.</summary>
    public static ReadConcern Session { get; } = new("session");

    /// <summary>Sees at least what the response with the token <see cref="CallSettings.After"/> saw.</summary>
    public static ReadConcern Causal { get; } = new("causal");

    /// <summary>The member's local state, however stale: a serializable read.</summary>
    public static ReadConcern Stale { get; } = new("stale");

    /// <summary>The value that is sent to the server.</summary>
    public string Text { get; }

    /// <summary>Bounded staleness, in revisions, in time, or both. At least one bound is required.</summary>
    public static ReadConcern Bounded(long? revisions = null, TimeSpan? age = null)
    {
        if (revisions is null && age is null)
        {
            throw new ArgumentException("A bounded read needs a maximum number of revisions, a maximum age, or both.");
        }

        ArgumentOutOfRangeException.ThrowIfNegative(revisions ?? 0);
        ArgumentOutOfRangeException.ThrowIfNegative(age?.TotalMilliseconds ?? 0);
        List<string> bounds = [];
        if (revisions is { } count)
        {
            bounds.Add("revisions=" + count.ToString(CultureInfo.InvariantCulture));
        }

        if (age is { } time)
        {
            bounds.Add("ms=" + ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
        }

        return new ReadConcern("bounded:" + string.Join(',', bounds));
    }

    /// <inheritdoc/>
    public override string ToString() => Text;
}
