using Veche.Api.Commands;
using Veche.Api.V1;
using Veche.Simulation.Clients;
using Veche.Store;

namespace Veche.Simulation.Members;

/// <summary>What a member says of writes in a session by its own state, without the log.</summary>
internal sealed partial class Member
{
    /// <summary>Somebody asks what came of a number. Judged where the model is as far as this member, for it knows sessions only as they are now.</summary>
    public void AskOutcome(long session, long number)
    {
        if (State != MemberState.Up || IsWitness || !IsBelieved || _world.Model.Index != Store.AppliedIndex)
        {
            return;
        }

        Caller? caller = Identity.Root.RecognisedBy(Store.Auth);
        string? refusal = null;
        AskOutcomeResponse? told = null;
        try
        {
            told = Store.FindOutcome(session, number, caller);
        }
        catch (StoreException exception)
        {
            refusal = exception.Message;
        }

        (string? Refusal, AskOutcomeResponse? Told) expected = _world.Model.FindOutcome(session, number, caller);
        if (refusal != expected.Refusal || !IsSame(expected.Told, told))
        {
            throw new ViolationException(
                "an answer is not what the model says",
                $"{Id} at {Store.Applied}, what came of {number} in session {session}: {refusal ?? told?.ToString()}; expected {expected}");
        }

        _world.Count("outcomes asked for");
    }

    /// <summary>The same but for the reason, which is for people.</summary>
    private static bool IsSame(AskOutcomeResponse? expected, AskOutcomeResponse? told) =>
        expected is null ? told is null
        : told is not null
            && expected.Outcome == told.Outcome
            && expected.Index == told.Index
            && expected.Revision == told.Revision
            && expected.Header.Revision == told.Header.Revision;
}
