using System.Globalization;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Store.Writing;

/// <summary>What a write waits for, and what its reply may claim. The server and the simulator both carry it out.</summary>
/// <param name="Concerns">All that must be reached, the strongest first. Empty when the commit is enough.</param>
/// <param name="Rules">The first goes with the command, and each other with a <see cref="Barrier"/> once the command is applied.</param>
/// <param name="IsEarly">The answer does not wait for the commit.</param>
/// <param name="Commit">The concern that a commit alone reaches: <c>majority</c>, or the size of a smaller commit quorum.</param>
internal sealed record WritePlan(IReadOnlyList<WriteConcern> Concerns, IReadOnlyList<AckRule> Rules, bool IsEarly, string Commit)
{
    /// <summary>The concern that metrics and rollback files name.</summary>
    public WriteConcern Concern => Concerns.Count > 0 ? Concerns[0] : WriteConcern.Majority;

    /// <summary>The rule that goes with the command; null for none.</summary>
    public AckRule? Rule => Rules.Count > 0 ? Rules[0] : null;

    /// <summary>All concerns, as a reply names them.</summary>
    public string Text => Concerns.Count > 0 ? string.Join(',', Concerns) : Commit;

    /// <summary>
    /// A command that changes nothing. A rule that holds for an entry holds for all entries before it, so a barrier awaits one more rule for a committed
    /// write. That works under a leader of any release.
    /// </summary>
    public static Command Barrier() => new() { Txn = new TxnRequest(), Caller = new Caller { IsMember = true } };

    /// <summary>For the concerns that a request names. They are honoured or refused.</summary>
    /// <exception cref="FormatException">One is unknown, can never be reached, or cannot answer this command.</exception>
    public static WritePlan Asked(string text, Command command, Configuration configuration, Func<IReadOnlyList<Place>> places)
    {
        WriteConcern[] concerns = [.. WriteConcern.Split(text).Distinct().Select(WriteConcern.Parse)];
        return concerns is [{ } only] && WriteConcernTerms.IsBeforeCommit(only, configuration) && WhyNotEarly(command) is { } reason
            ? throw new FormatException($"{MetadataNames.WriteConcern} {only} answers before the write is committed, and {reason}; ask for majority or more")
            : Of(concerns, command, configuration, places);
    }

    /// <summary>For the concerns of the settings. One below a commit only permits an early answer: a command that cannot have one waits.</summary>
    /// <exception cref="FormatException">One can never be reached.</exception>
    public static WritePlan Of(IReadOnlyList<WriteConcern> concerns, Command command, Configuration configuration, Func<IReadOnlyList<Place>> places)
    {
        string commit = WriteConcernTerms.CommitsBelowMajority(configuration) ? configuration.QuorumSize.ToString(CultureInfo.InvariantCulture) : "majority";

        // Only its place in the log decides whether a session accepts a write.
        if (concerns is [{ } only] && WriteConcernTerms.IsBeforeCommit(only, configuration) && command.SessionId == 0 && WhyNotEarly(command) is null)
        {
            return new WritePlan(concerns, WriteConcernTerms.RuleOf(only, configuration, places) is { } early ? [early] : [], IsEarly: true, commit);
        }

        List<WriteConcern> needed = [];
        List<AckRule> rules = [];
        foreach (WriteConcern concern in concerns.OrderByDescending(static concern => (concern.Level, concern.Applied, concern.Count)))
        {
            if (!WriteConcernTerms.IsBeforeCommit(concern, configuration)
                && WriteConcernTerms.RuleOf(concern, configuration, places) is { } rule
                && !needed.Exists(stronger => stronger.Implies(concern)))
            {
                needed.Add(concern);
                rules.Add(rule);
            }
        }

        return new WritePlan(needed, rules, IsEarly: false, commit);
    }

    /// <summary>What a successful write has reached. A commit that comes before an early acknowledgement is more than was asked for.</summary>
    public string Reached(bool isAcknowledged) => isAcknowledged || !IsEarly || Rule is null ? Text : Commit;

    /// <summary>Why the answer to a command depends on the state; null when it does not.</summary>
    private static string? WhyNotEarly(Command command) => command.BodyCase switch
    {
        Command.BodyOneofCase.Put => command.Put switch
        {
            { PrevKv: true } => "prev_kv is known only then",
            { IgnoreValue: true } or { IgnoreLease: true } => "ignore_value and ignore_lease depend on what is there then",
            { Lease: not 0 } => "whether the lease exists is known only then",
            _ => null,
        },
        Command.BodyOneofCase.DeleteRange => "how many keys are deleted is known only then",
        Command.BodyOneofCase.Txn => "the outcome of a transaction's compares and operations is known only then",
        _ => "the answer to this request is known only then",
    };
}
