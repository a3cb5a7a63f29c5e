using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Store.Writing;

namespace Veche.Simulation.Verdicts;

/// <summary>
/// Holds each acknowledgement to what its rule promises at the moment it is given, counts in the end what each level has lost, and sees that nothing
/// leaves a log without having been named.
/// </summary>
internal sealed class AcknowledgementJudge(Canon canon, Action<string> count, Func<MemberId, long, long, bool> holds)
{
    private readonly Dictionary<(MemberId Origin, long Sequence), (string Level, AckRule Rule, bool IsEarly)> _expected = [];
    private readonly List<(string Level, LogPosition Position)> _given = [];

    /// <summary>A command is proposed with the rule that has this index in a plan, if there is one.</summary>
    public void Expects(MemberId origin, long sequence, WritePlan plan, int rule)
    {
        if (rule < plan.Rules.Count)
        {
            _expected[(origin, sequence)] = (plan.Concerns[rule].ToString(), plan.Rules[rule], plan.IsEarly);
        }
    }

    /// <summary>A leader acknowledges a command, or its origin does after a poll.</summary>
    /// <param name="core">That member.</param>
    /// <param name="log">Its log with everything it has handed to its disk.</param>
    /// <param name="origin">The member that proposed it.</param>
    /// <param name="sequence">Which command.</param>
    /// <param name="position">Where it is said to be.</param>
    public void Acknowledges(RaftCore core, DurableLog log, MemberId origin, long sequence, LogPosition position)
    {
        (string level, AckRule? rule, bool isEarly) = _expected.GetValueOrDefault((origin, sequence));
        if (rule is null)
        {
            throw new ViolationException("a command was acknowledged that asked for nothing", $"{core.Id} acknowledges {sequence} at {position}");
        }

        if (!log.Holds(position.Index, position.Term))
        {
            throw new ViolationException(
                "a command was acknowledged before it was in the log", $"{core.Id} acknowledges {sequence} at {position}; its log goes to {log.LastIndex}");
        }

        bool isCommit = rule is { Stage: AckStage.Applied } or { Stage: AckStage.Durable, By: AckBy.Majority or AckBy.All };
        if (isCommit && (canon.CommittedIndex < position.Index || canon.CommittedTerm(position.Index) != position.Term))
        {
            throw new ViolationException(
                "a command was acknowledged by a majority and is not committed",
                $"{core.Id} acknowledges {sequence} at {position} by {level}; {canon.CommittedIndex} is committed");
        }

        if (rule.Stage != AckStage.Received && canon.CommittedIndex >= position.Index && canon.CommittedTerm(position.Index) == position.Term
            && rule.ReachedIndex(core.Configuration, core.Id, member =>
                !canon.Witnesses.Contains(member) && holds(member, position.Index, position.Term) ? position.Index : 0)
                < position.Index)
        {
            throw new ViolationException(
                "a command was acknowledged by members of which some hold no data",
                $"{core.Id} acknowledges {sequence} at {position} by {level} with {core.Configuration}");
        }

        count($"acknowledged by {level}");
        if (isEarly || isCommit)
        {
            _given.Add((level, position));
        }
    }

    /// <summary>A member hands a write to its log; what it removes must have been named in the same step.</summary>
    /// <param name="core">Who.</param>
    /// <param name="write">What.</param>
    /// <param name="before">Its log before the write.</param>
    /// <param name="committedBefore">What it knew to be committed before the step.</param>
    /// <param name="named">What it names.</param>
    public static void Removes(RaftCore core, LogWrite write, DurableLog before, long committedBefore, IReadOnlyList<Rollback> named)
    {
        long first = write.Reset is not null ? committedBefore + 1 : write.KeepThrough is { } keep ? keep + 1 : long.MaxValue;
        if (first <= before.LastIndex && !IsNamed(named, write.WriteId, first, before.LastIndex))
        {
            throw new ViolationException(
                "entries left a log without having been kept", $"{core.Id} removes {first} to {before.LastIndex} in write {write.WriteId}");
        }
    }

    private static bool IsNamed(IReadOnlyList<Rollback> named, long writeId, long first, long last) =>
        named.Any(rollback => rollback.WriteId == writeId && rollback.FirstIndex <= first && rollback.LastIndex >= last);

    /// <summary>The cluster has ended: counts what was acknowledged and is not in the history.</summary>
    public void End()
    {
        foreach ((string level, LogPosition position) in _given)
        {
            if (canon.CommittedIndex >= position.Index && canon.CommittedTerm(position.Index) != position.Term)
            {
                count($"lost after {level}");
            }
        }

        _given.Clear();
    }
}
