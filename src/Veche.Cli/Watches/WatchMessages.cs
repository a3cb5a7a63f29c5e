using Grpc.Core;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Watches;

/// <summary>Says when the client's watch moves to another member, and why it has ended.</summary>
internal sealed class WatchMessages(ConnectionSettings settings, Need need, long revision, Action<string> note)
{
    private FailedAttempts _attempts = new(settings);
    private bool _hasBegun;
    private bool _isAway;
    private bool _wasInterrupted;
    private long _revision = revision;

    /// <exception cref="CommandFailedException">The watch cannot begin, or a new token was refused too.</exception>
    public void StreamChanged(string endpoint, long next, RpcException? failure)
    {
        _revision = next;
        if (failure is null)
        {
            Tell(_isAway, $"veche: watching at {endpoint}, from revision {Texts.Number(next)}");
            (_attempts, _hasBegun, _isAway) = (new FailedAttempts(settings), true, false);
        }
        else if (!_attempts.Add(endpoint, failure) && CallFailure.AsksForNewLogin(failure))
        {
            throw Advice.Of(failure, need, endpoint, settings.User);
        }
        else if (!_hasBegun && _attempts.HaveAllFailed)
        {
            throw _attempts.Explain();
        }
        else if (_hasBegun && !CallFailure.IsAboutUser(failure))
        {
            Tell(!_isAway, $"veche: {endpoint} is unavailable ({CallFailure.Describe(failure, settings)}); reconnecting");
            _isAway = _wasInterrupted = true;
        }
    }

    public CommandFailedException Explain(VecheException exception) => exception switch
    {
        WatchHistoryChangedException changed => new(
            ExitCode.Refused,
            $"the cluster was restored or replaced ({changed.Reason}): changes that were shown may be undone. {ReadAgain(changed.CompactRevision + 1)}"),
        WatchCompactedException { CompactRevision: var oldest } => new(ExitCode.Refused, _wasInterrupted
            ? $"revisions up to {Texts.Number(oldest)} were compacted while no member could be reached: "
                + $"changes since {Texts.Number(_revision)} may be lost. {ReadAgain(oldest)}"
            : $"revision {Texts.Number(_revision)} has been compacted. The oldest that can be watched is {Texts.Number(oldest)}: --rev {Texts.Number(oldest)}"),
        VecheRefusedException { InnerException: RpcException refusal } =>
            Advice.Of(refusal, need, _attempts.Last?.Endpoint ?? settings.Endpoints[0], settings.User),
        _ => _attempts.Explain(),
    };

    private static string ReadAgain(long from) => $"Read the keys again (`veche get`), then watch from --rev {Texts.Number(from)}";

    private void Tell(bool isNews, string line)
    {
        if (isNews)
        {
            note(line);
        }
    }
}
