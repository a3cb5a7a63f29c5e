using Veche.Api.V1;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>The outcome of a write that got no response.</summary>
public enum WriteOutcome
{
    /// <summary>Not known, or not decided yet.</summary>
    Unknown,

    /// <summary>It took effect.</summary>
    Happened,

    /// <summary>It did not take effect, and never will.</summary>
    Never,

    /// <summary>It was committed and then rejected; nothing was changed.</summary>
    Refused,
}

/// <summary>Sessions and outcome queries. etcd rejects them as unimplemented.</summary>
public sealed partial class VecheClient
{
    /// <summary>Opens a session for exactly-once writes.</summary>
    public async Task<ClientSession> OpenSessionAsync(CancellationToken cancellationToken = default)
    {
        // Opened twice, when no answer came, the first is left behind and evicted in time.
        (OpenSessionResponse opened, _) = await _cluster.CallAsync(
            "session open",
            Attempts.Of(static (member, call) => new Sessions.SessionsClient(member).OpenAsync(new OpenSessionRequest(), call)),
            Repetition.Harmless,
            isWrite: true,
            [],
            Options.Timeout,
            cancellationToken).ConfigureAwait(false);
        return new ClientSession(this, opened.Session, Math.Max(1, opened.Window));
    }

    /// <summary>Queries the outcome of a write.</summary>
    /// <param name="outcomeToken">From <see cref="VecheOutcomeUnknownException.OutcomeToken"/>.</param>
    /// <param name="settle">For a write in a session: if it has not taken effect yet, make sure that it never will.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<WriteOutcome> AskOutcomeAsync(string outcomeToken, bool settle = false, CancellationToken cancellationToken = default)
    {
        var request = new AskOutcomeRequest { Token = outcomeToken, Settle = settle };
        (AskOutcomeResponse answer, _) = await _cluster.CallAsync(
            "outcome",
            Attempts.Of((member, call) => new Outcomes.OutcomesClient(member).AskAsync(request, call)),
            Repetition.Harmless,
            isWrite: false,
            [],
            Options.Timeout,
            cancellationToken).ConfigureAwait(false);
        return answer.Outcome switch
        {
            AskOutcomeResponse.Types.Outcome.Happened => WriteOutcome.Happened,
            AskOutcomeResponse.Types.Outcome.Never => WriteOutcome.Never,
            AskOutcomeResponse.Types.Outcome.Refused => WriteOutcome.Refused,
            _ => WriteOutcome.Unknown,
        };
    }
}
