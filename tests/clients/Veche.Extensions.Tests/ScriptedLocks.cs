using System.Reflection;
using System.Threading.Channels;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>A client without a cluster. It grants leases at once, and a test decides each acquisition, whatever its cancellation token says.</summary>
public class ScriptedLocks : DispatchProxy
{
    private readonly Channel<Request> _requests = Channel.CreateUnbounded<Request>();

    /// <summary>The caller continues within the call that grants its request.</summary>
    internal bool GrantsInline { get; set; }

    internal IVecheClient Client => (IVecheClient)this;

    internal static ScriptedLocks Create() => (ScriptedLocks)Create<IVecheClient, ScriptedLocks>();

    internal Task<Request> NextAsync() => _requests.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask();

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(IVecheClient.GrantLeaseAsync) => Task.FromResult(new VecheLease(1, TimeSpan.FromSeconds(10))),
        nameof(IVecheClient.LockAsync) => AcquireAsync(args!, static lost => new VecheLock("key", 1, lost)),
        nameof(IVecheClient.CampaignAsync) => AcquireAsync(args!, static lost => new VecheLeadership("key", 1, lost)),
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private async Task<T> AcquireAsync<T>(object?[] arguments, Func<CancellationToken, T> create)
    {
        var request = new Request(
            arguments.OfType<VecheLease>().Single(), new(GrantsInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously));
        _requests.Writer.TryWrite(request);
        return create(await request.Grant.Task);
    }

    /// <param name="Lease">Lost when the caller has disposed it.</param>
    /// <param name="Grant">Completed with the token that reports the loss of the lock.</param>
    internal sealed record Request(VecheLease Lease, TaskCompletionSource<CancellationToken> Grant);
}
