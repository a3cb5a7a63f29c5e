using System.Threading.Channels;
using Veche.Api.Replication;
using Veche.Proxy.Cutover;
using Veche.Server.Standby;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>A standby that answers each poll of a gateway when a test says so.</summary>
internal sealed class ScriptedStandby : IGatewayLinks
{
    private readonly Channel<GatewayPoll> _polls = Channel.CreateUnbounded<GatewayPoll>();
    private readonly Channel<StandbyState?> _answers = Channel.CreateUnbounded<StandbyState?>();
    private bool _hasAnswered;

    public bool HasLeft { get; private set; }

    /// <summary>Answers the open poll, with a failure for null. Returns the next poll, which shows that the gateway has obeyed.</summary>
    public async Task<GatewayPoll> SayAsync(StandbyState? state)
    {
        await TellAsync(state);
        return await _polls.Reader.ReadAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Answers the open poll.</summary>
    public async Task TellAsync(StandbyState? state)
    {
        if (!_hasAnswered)
        {
            _hasAnswered = true;
            await _polls.Reader.ReadAsync(TestContext.Current.CancellationToken);
        }

        await _answers.Writer.WriteAsync(state, TestContext.Current.CancellationToken);
    }

    public Task<(ulong Id, bool IsFenced)> AskEtcdAsync(CancellationToken cancellationToken) => Task.FromResult((States.EtcdId, false));

    public Task VetoAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("its states have no fence id");

    public Task RemoveVetoAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("its states have no fence id");

    public Task CloseEtcdAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task DisarmAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("its states have no fence id");

    public async Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken)
    {
        if (poll.Leaves)
        {
            HasLeft = true;
            return (new StandbyState(), 0);
        }

        await _polls.Writer.WriteAsync(poll, cancellationToken);
        return (await _answers.Reader.ReadAsync(cancellationToken) ?? throw new SourceException("it is down"), 0);
    }
}
