using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>A decorator as written against the first release of <see cref="IVecheClient"/>. It must keep compiling without a new member.</summary>
internal sealed class EarlierClient(IVecheClient inner) : IVecheClient
{
    public string? LastToken => inner.LastToken;

    public Task<string?> FindLeaderAsync(CancellationToken token) => inner.FindLeaderAsync(token);

    public Task<Item?> GetAsync(Bytes key, CallSettings? settings, CancellationToken token) => inner.GetAsync(key, settings, token);

    public Task<RangeResult> RangeAsync(KeyRange range, RangeOptions? options, CallSettings? settings, CancellationToken token) =>
        inner.RangeAsync(range, options, settings, token);

    public Task<PutResult> PutAsync(Bytes key, Bytes value, VecheLease? lease, bool wantsPrevious, CallSettings? settings, CancellationToken token) =>
        inner.PutAsync(key, value, lease, wantsPrevious, settings, token);

    public Task<DeleteResult> DeleteAsync(KeyRange range, CallSettings? settings, CancellationToken token) => inner.DeleteAsync(range, settings, token);

    public Task<TransactionResult> CommitAsync(Transaction transaction, CallSettings? settings, CancellationToken token) =>
        inner.CommitAsync(transaction, settings, token);

    public IAsyncEnumerable<WatchBatch> WatchAsync(KeyRange range, WatchOptions? options, CancellationToken token) => inner.WatchAsync(range, options, token);

    public Task<VecheLease> GrantLeaseAsync(TimeSpan timeToLive, bool keepAlive, CallSettings? settings, CancellationToken token) =>
        inner.GrantLeaseAsync(timeToLive, keepAlive, settings, token);

    public Task<VecheLock> LockAsync(string name, VecheLease lease, TimeSpan? wait, CancellationToken token) => inner.LockAsync(name, lease, wait, token);

    public Task<VecheLeadership> CampaignAsync(string name, Bytes value, VecheLease lease, TimeSpan? wait, CancellationToken token) =>
        inner.CampaignAsync(name, value, lease, wait, token);

    public Task<Item?> GetElectedAsync(string name, CallSettings? settings, CancellationToken token) => inner.GetElectedAsync(name, settings, token);

    public Task<ClientSession> OpenSessionAsync(CancellationToken token) => inner.OpenSessionAsync(token);

    public Task<WriteOutcome> AskOutcomeAsync(string outcomeToken, bool settle, CancellationToken token) => inner.AskOutcomeAsync(outcomeToken, settle, token);
}
