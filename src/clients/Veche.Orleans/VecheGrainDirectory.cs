using Orleans.GrainDirectory;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>
/// Says on which silo each grain is. A second key for each grain stands under its silo, so that whoever clears away after a dead silo need not read the whole
/// directory. Both keys are always written in one transaction, and so at one revision. Nothing here runs out by itself: a silo that is cut off from this
/// cluster for a while still has its grains, and only the membership of silos says which of them is dead.
/// </summary>
internal sealed class VecheGrainDirectory(IVecheClient client, string clusterId, string name, VecheGrainDirectoryOptions options) : IGrainDirectory
{
    private const string Grains = "grains/";
    private const string Silos = "silos/";
    private const int GrainsAtOnce = 1000;
    private const int RemovalsAtOnce = 16;

    private static readonly CallSettings Latest = new() { ReadConcern = ReadConcern.Linearizable };

    private readonly string _prefix = $"{options.Prefix}{Uri.EscapeDataString(clusterId)}/{Uri.EscapeDataString(name)}/";

    public async Task<GrainAddress?> Lookup(GrainId grainId, CancellationToken cancellationToken) =>
        await ReadAsync(grainId, cancellationToken).ConfigureAwait(false) is { } stored ? GrainPlace.Read(grainId, stored) : null;

    /// <summary>
    /// Writes where a grain is, unless it is somewhere already. Then only who knows that place, as <paramref name="previousAddress"/>, may change it.
    /// </summary>
    /// <returns>Where the grain is now.</returns>
    public async Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress, CancellationToken cancellationToken)
    {
        Bytes grain = GrainKey(address.GrainId);
        Item? stored = null;
        while (true)
        {
            GrainAddress? current = stored is null ? null : GrainPlace.Read(address.GrainId, stored);
            if (current is not null && !current.Matches(previousAddress))
            {
                return current;
            }

            // A transaction may write a key only once: what stands under the same silo is replaced, not deleted.
            Operation[] leave = current is null || SiloKey(current) == SiloKey(address) ? [] : [Operation.Delete(SiloKey(current))];
            Transaction change = new Transaction { IsIdempotent = true }
                .When(Condition.ModifiedAt(grain, stored?.ModRevision ?? 0))
                .Then([Operation.Put(grain, GrainPlace.Write(address)), Operation.Put(SiloKey(address), string.Empty), .. leave])
                .Otherwise(Operation.Read(KeyRange.Of(grain)));
            TransactionResult result = await client.CommitAsync(change, null, cancellationToken).ConfigureAwait(false);
            if (result.Succeeded)
            {
                return address;
            }

            stored = result.Reads[0]!.SingleOrDefault();
        }
    }

    public async Task Unregister(GrainAddress address, CancellationToken cancellationToken)
    {
        bool isRemoved = false;
        while (!isRemoved && await ReadAsync(address.GrainId, cancellationToken).ConfigureAwait(false) is { } stored)
        {
            GrainAddress current = GrainPlace.Read(address.GrainId, stored);
            if (!current.Matches(address))
            {
                return;
            }

            isRemoved = await RemoveAsync(GrainKey(address.GrainId), SiloKey(current), stored.ModRevision, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Takes away all grains of silos that are dead. Each silo that is left does so at the same time.</summary>
    public async Task UnregisterSilos(List<SiloAddress> siloAddresses, CancellationToken cancellationToken)
    {
        var removals = new ParallelOptions { MaxDegreeOfParallelism = RemovalsAtOnce, CancellationToken = cancellationToken };
        foreach (string silo in siloAddresses.Select(SiloPrefix))
        {
            KeyRange range = KeyRange.Prefix(silo);
            RangeResult grains;
            do
            {
                grains = await client.RangeAsync(
                    range, new RangeOptions { Limit = GrainsAtOnce, KeysOnly = true }, Latest, cancellationToken).ConfigureAwait(false);
                await Parallel.ForEachAsync(grains.Items, removals, async (item, cancelled) =>
                    await RemoveAsync(
                        $"{_prefix}{Grains}{item.Key.ToString()[silo.Length..]}", item.Key, item.ModRevision, cancelled).ConfigureAwait(false)).ConfigureAwait(
                        false);
                range = grains.More ? range with { Start = grains.Items[^1].Key + "\0" } : range;
            }
            while (grains.More);
        }
    }

    // For callers of before there were tokens.
    Task<GrainAddress?> IGrainDirectory.Lookup(GrainId grainId) => Lookup(grainId, CancellationToken.None);

    Task<GrainAddress?> IGrainDirectory.Register(GrainAddress address) => Register(address, null, CancellationToken.None);

    Task<GrainAddress?> IGrainDirectory.Register(GrainAddress address, GrainAddress? previousAddress) =>
        Register(address, previousAddress, CancellationToken.None);

    Task<GrainAddress?> IGrainDirectory.Register(GrainAddress address, CancellationToken cancellationToken) => Register(address, null, cancellationToken);

    Task IGrainDirectory.Unregister(GrainAddress address) => Unregister(address, CancellationToken.None);

    Task IGrainDirectory.UnregisterSilos(List<SiloAddress> siloAddresses) => UnregisterSilos(siloAddresses, CancellationToken.None);

    private Task<Item?> ReadAsync(GrainId grain, CancellationToken cancellationToken) => client.GetAsync(GrainKey(grain), Latest, cancellationToken);

    /// <summary>Takes away a grain that is still where it was at a revision.</summary>
    private async Task<bool> RemoveAsync(Bytes grainKey, Bytes siloKey, long revision, CancellationToken cancellationToken)
    {
        Transaction removal = new Transaction { IsIdempotent = true }
            .When(Condition.ModifiedAt(grainKey, revision))
            .Then(Operation.Delete(KeyRange.Of(grainKey)), Operation.Delete(KeyRange.Of(siloKey)));
        return (await client.CommitAsync(removal, null, cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    private string GrainKey(GrainId grain) => $"{_prefix}{Grains}{Uri.EscapeDataString(grain.ToString())}";

    private string SiloKey(GrainAddress address) => SiloPrefix(address.SiloAddress!) + Uri.EscapeDataString(address.GrainId.ToString());

    private string SiloPrefix(SiloAddress silo) => $"{_prefix}{Silos}{silo.ToParsableString()}/";
}
