using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.V1;
using Veche.Store.Sessions;

namespace Veche.Simulation.Verdicts;

/// <summary>
/// Sessions in their simplest form: everything is remembered for ever, and never done again. What a session says it has forgotten is refused by its number
/// alone, whatever is remembered of it.
/// </summary>
internal sealed partial class ReferenceModel
{
    private readonly Dictionary<long, OpenSession> _sessions = [];

    private sealed record OpenSession(string Owner)
    {
        public Dictionary<long, Remembered> Outcomes { get; } = [];

        /// <summary>The largest number that was done or settled.</summary>
        public long Highest { get; set; }

        public bool HasForgotten(long number) => number <= Highest - SessionLimits.Window;
    }

    /// <summary>What came of a number; <see cref="First"/> is null when it was settled before its request came.</summary>
    private sealed record Remembered(Expected? First, long Index, ByteString Digest)
    {
        public bool IsTooLarge => First?.Answer is { } answer && answer.CalculateSize() > SessionLimits.MaxAnswerBytes;
    }

    private Expected DoOnce(Command command, long term)
    {
        if (WhyNot(command) is { } why)
        {
            return RefuseForNow(why);
        }

        if (command.SessionId == 0)
        {
            return Do(command, term);
        }

        if (WhyNoSession(command.SessionId, command.Caller) is { } unusable)
        {
            return RefuseForNow(unusable);
        }

        OpenSession session = _sessions[command.SessionId];
        long number = command.SessionSequence;
        if (session.HasForgotten(number))
        {
            return RefuseForNow(SessionErrors.TooOld.Message);
        }

        if (session.Outcomes.TryGetValue(number, out Remembered? done))
        {
            return Again(done, command.SessionDigest);
        }

        Expected first = Do(command, term);
        Remember(session, number, new Remembered(first, _expected.Count + 1, command.SessionDigest));
        return first;
    }

    private Expected Again(Remembered done, ByteString digest) =>
        done.First is not { } first ? Refuse(SessionErrors.GivenUp.Message)
        : !done.Digest.Equals(digest) ? Refuse(SessionErrors.OtherRequest.Message)
        : done.IsTooLarge ? RefuseForNow(SessionErrors.AnswerNotKept(first.Revision).Message)
        : first;

    private static void Remember(OpenSession session, long number, Remembered outcome)
    {
        session.Outcomes.Add(number, outcome);
        session.Highest = Math.Max(session.Highest, number);
    }

    /// <summary>Another copy of the request may still be done, or have been.</summary>
    private Expected RefuseForNow(string why) => Refuse(why) with { LeavesNumberFree = true };

    private string? WhyNoSession(long id, Caller? caller) =>
        !_sessions.TryGetValue(id, out OpenSession? session) ? SessionErrors.Unknown.Message
        : Auth.IsOn && session.Owner != (caller?.User ?? string.Empty) ? SessionErrors.NotYours.Message
        : null;

    private Expected Do(SessionCommand request, Caller? caller)
    {
        switch (request.BodyCase)
        {
            case SessionCommand.BodyOneofCase.Open:
                // It belongs to who opens it; while authentication is off, to nobody, whoever that says to be.
                return _sessions.TryAdd(request.Open.Id, new OpenSession(Auth.IsOn ? caller?.User ?? string.Empty : string.Empty))
                    ? Done(true)
                    : Refuse(SessionErrors.Exists.Message);
            case SessionCommand.BodyOneofCase.Close:
                if (WhyNoSession(request.Close.Id, caller) is { } unusable)
                {
                    return Refuse(unusable);
                }

                _sessions.Remove(request.Close.Id);
                return Done(true);
            default:
                return Settle(request.Settle, caller);
        }
    }

    /// <summary>What came of a number; from now on, nothing more.</summary>
    private Expected Settle(SessionCommand.Types.Settle request, Caller? caller)
    {
        if (WhyNoSession(request.Id, caller) is { } unusable)
        {
            return Refuse(unusable);
        }

        OpenSession session = _sessions[request.Id];
        if (session.HasForgotten(request.Sequence))
        {
            return Refuse(SessionErrors.TooOld.Message);
        }

        if (!session.Outcomes.ContainsKey(request.Sequence))
        {
            Remember(session, request.Sequence, new Remembered(null, 0, ByteString.Empty));
        }

        return Done(true, Tell(session.Outcomes[request.Sequence]));
    }

    /// <summary>What a member that has applied as much as this model says of a number, or why it says nothing of it.</summary>
    public (string? Refusal, AskOutcomeResponse? Told) FindOutcome(long id, long number, Caller? caller)
    {
        string? refusal = WhyNoSession(id, caller) ?? (_sessions[id].HasForgotten(number) ? SessionErrors.TooOld.Message : null);
        return (refusal, refusal is null && _sessions[id].Outcomes.TryGetValue(number, out Remembered? outcome) ? Tell(outcome) : null);
    }

    /// <summary>What a member says of a number when it is asked, without the reason in words.</summary>
    private AskOutcomeResponse Tell(Remembered outcome)
    {
        var response = new AskOutcomeResponse { Header = new Api.ResponseHeader { Revision = Revision } };
        if (outcome.First is not { } first)
        {
            response.Outcome = AskOutcomeResponse.Types.Outcome.Never;
            return response;
        }

        response.Index = outcome.Index;
        response.Outcome = first.Refusal is null ? AskOutcomeResponse.Types.Outcome.Happened : AskOutcomeResponse.Types.Outcome.Refused;
        response.Revision = first.Refusal is null ? first.Revision : 0;
        return response;
    }
}
