using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Server.Semantics;
using Veche.Simulation.Clients;
using Veche.Simulation.Verdicts;
using Veche.Store.Reading;
using Veche.Store.Writing;

namespace Veche.Simulation.Members;

/// <summary>Gives requests concerns, and carries out what <see cref="WritePlan"/> and <see cref="ReadPolicy"/> decide, as the server does.</summary>
internal sealed partial class Member
{
    /// <summary>Only a plain put can be answered early, so puts get these concerns, and all other writes the strong ones.</summary>
    private static readonly WriteSettings[] WeakWrites = SettingsOf("=none", "=leader", "=leader+fsync", "=majority-memory", "=none", "=majority-memory");
    private static readonly WriteSettings[] StrongWrites = SettingsOf("=leader", "=majority", "=2", "=zones:2", "=all", "=critical", "=all+applied", "=all;=critical");
    private static readonly string?[] WeakReads = [null, "session", "bounded:ms=20", "bounded:ms=500", "bounded:revisions=2", "bounded:revisions=5,ms=100"];

    private ReadPolicy _readPolicy = new();
    private ReadJudge _readJudge = new();

    private static WriteSettings[] SettingsOf(params string[] forEveryKey) =>
        [.. forEveryKey.Select(static rules => new WriteSettings(string.Empty, rules, rules.Split('=')[^1]))];

    private void ProposeWithConcern(ReadOnlyMemory<byte> command, Action<object?> done, Operation? operation)
    {
        if (operation is null || !Host.Plan.AcknowledgementRules || PlanOf(command, operation) is not { } plan)
        {
            CancelLater(Host.Propose(command, done, operation), operation);
            return;
        }

        long sequence = Host.Propose(command, Ended, operation, plan.Rule, plan.IsEarly ? AnswerTime.EarlyAndTracked : AnswerTime.Applied);
        _world.Acknowledgements.Expects(Id, sequence, plan, 0);
        CancelLater(sequence, operation);

        void Ended(object? result)
        {
            done(result);
            for (int i = 1; i < plan.Rules.Count && result is IMessage && IsRunning; i++)
            {
                _world.Count("barriers for a further concern");
                _world.Acknowledgements.Expects(Id, Host.Propose(WritePlan.Barrier().ToByteArray(), done: null, rule: plan.Rules[i]), plan, i);
            }
        }
    }

    /// <summary>The client's call ends, after microseconds or seconds. Half of the callers then act as an embedded one does, and half as a server.</summary>
    private void CancelLater(long sequence, Operation? operation)
    {
        if (operation is not null && _world.Plan.Workload is { Cancels: > 0 } workload)
        {
            long timeoutNs = workload.TimeoutMs * 1_000_000L;
            long delayNs = _random.Chance(workload.Cancels) ? _random.Below(timeoutNs >> _random.Below(16)) : timeoutNs;
            Host.After(delayNs, () => Host.Cancel(sequence, awaitsOutcome: operation.Id % 2 == 0));
        }
    }

    /// <summary>Null when the concern is refused: the client then does without one.</summary>
    private WritePlan? PlanOf(ReadOnlyMemory<byte> bytes, Operation operation)
    {
        Command command = Command.Parser.ParseFrom(bytes.Span);
        WriteSettings[] settings = command is { Put.Lease: 0, SessionId: 0 } ? WeakWrites : StrongWrites;
        try
        {
            return WritePlan.Of(
                settings[operation.Id % settings.Length].For(command),
                command,
                Core.Configuration,
                () => [.. Core.Configuration.AllMembers.Select(static id => new Place(id, $"{id}", $"zone {id.Value % 2}"))]);
        }
        catch (FormatException)
        {
            _world.Count("concerns that can never be reached");
            return null;
        }
    }

    private void Read(Operation operation)
    {
        string? asked = operation.IsSerializable
            ? Host.Plan.AcknowledgementRules ? WeakReads[operation.Id % WeakReads.Length] : null
            : Host.Plan.LeaseClockDriftBoundMs is not null && _random.Chance(0.7) ? "lease" : "linearizable";
        ReadConcern concern = operation.Request is TxnRequest transaction
            ? ReadPolicy.ConcernOf(asked, ReadRules.None, transaction)
            : ReadPolicy.ConcernOf(asked, ReadRules.None, (RangeRequest)operation.ReadRequest);
        long askedNs = LocalNow;
        long required = _readJudge.RequiredIndex(concern, askedNs, _world.Judge.Canon.CommittedIndex);
        if (_readPolicy.QuestionFor(concern, askedNs, AppliedIndex) is not { } question)
        {
            ServeAdmitted(operation, concern, required);
            return;
        }

        long readId = Host.AddRead(() =>
        {
            _readPolicy.Confirmed(question, askedNs, AppliedIndex);
            ServeAdmitted(operation, concern, required);
        });
        Step(new ReplicaInput.Read(readId, question.AllowLease, question.MaxEntriesBehind));
    }

    private void ServeAdmitted(Operation operation, ReadConcern concern, long requiredIndex)
    {
        if (AppliedIndex < requiredIndex)
        {
            throw new ViolationException(
                concern.Level == ReadLevel.Bounded ? "a bounded read would exceed its bounds" : "a linearizable read would not show what was committed before it",
                $"{Id} serves {operation} with {AppliedIndex} applied; {concern} requires {requiredIndex}");
        }

        ServeAfter(operation);
    }
}
