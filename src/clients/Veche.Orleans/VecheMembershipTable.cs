using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>
/// The table in which silos find each other. Its version is a key, and each silo another; both change in one transaction, on the condition that nobody has
/// changed them since they were read. The revision at which a key was last written is its etag.
/// </summary>
internal sealed class VecheMembershipTable(IVecheClient client, IOptions<ClusterOptions> cluster, IOptions<VecheClusteringOptions> options) : IMembershipTable
{
    private const string Version = "version";
    private const string Silos = "silos/";
    private const string Alive = "alive/";

    private readonly string _prefix = PrefixOf(options.Value, cluster.Value.ClusterId);

    /// <summary>There is nothing to prepare: an empty table is no keys at all.</summary>
    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        client.CommitAsync(Always(Operation.Delete(KeyRange.Prefix(PrefixOf(options.Value, clusterId)))), null, cancellationToken);

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default)
    {
        foreach ((MembershipEntry entry, string etag) in (await ReadAllAsync(cancellationToken).ConfigureAwait(false)).Members)
        {
            DateTime last = entry.IAmAliveTime > entry.StartTime ? entry.IAmAliveTime : entry.StartTime;
            if (entry.Status == SiloStatus.Dead && last < beforeDate.UtcDateTime)
            {
                Transaction removal = new Transaction { IsIdempotent = true }
                    .When(Condition.ModifiedAt(SiloKey(entry), Etag.Revision(etag)))
                    .Then(Operation.Delete(KeyRange.Of(SiloKey(entry))), Operation.Delete(KeyRange.Of(AliveKey(entry))));
                await client.CommitAsync(removal, null, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        MembershipTableData all = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return new MembershipTableData([.. all.Members.Where(row => row.Item1.SiloAddress.Equals(key))], all.Version);
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        // One range is as of one revision.
        RangeResult all = await client.RangeAsync(
            KeyRange.Prefix(_prefix), null, new CallSettings { ReadConcern = ReadConcern.Linearizable }, cancellationToken).ConfigureAwait(false);
        Dictionary<string, Item> items = all.Items.ToDictionary(item => item.Key.ToString()[_prefix.Length..], StringComparer.Ordinal);
        var rows = new List<Tuple<MembershipEntry, string>>();
        foreach ((string name, Item item) in items)
        {
            if (name.StartsWith(Silos, StringComparison.Ordinal))
            {
                string silo = name[Silos.Length..];
                DateTime? alive = items.TryGetValue(Alive + silo, out Item? last)
                    ? DateTime.Parse(last.Value.ToString(), CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind)
                    : null;
                rows.Add(Tuple.Create(SiloRow.Read(silo, item.Value, alive), Etag.Of(item.ModRevision)));
            }
        }

        return new MembershipTableData(rows, items.TryGetValue(Version, out Item? version)
            ? new TableVersion(int.Parse(version.Value.ToString(), CultureInfo.InvariantCulture), Etag.Of(version.ModRevision))
            : new TableVersion(0, Etag.Of(0)));
    }

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry, Condition.Missing(SiloKey(entry)), tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteAsync(entry, Condition.ModifiedAt(SiloKey(entry), Etag.Revision(etag)), tableVersion, cancellationToken);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        client.CommitAsync(Always(Operation.Put(AliveKey(entry), entry.IAmAliveTime.ToString("O", CultureInfo.InvariantCulture))), null, cancellationToken);

    // For callers of before there were tokens.
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync();

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => UpdateRowAsync(entry, etag, tableVersion);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry);

    private static Transaction Always(Operation write) => new Transaction { IsIdempotent = true }.Then(write);

    private static string PrefixOf(VecheClusteringOptions options, string clusterId) => $"{options.Prefix}{clusterId}/";

    private string SiloKey(MembershipEntry entry) => $"{_prefix}{Silos}{entry.SiloAddress.ToParsableString()}";

    private string AliveKey(MembershipEntry entry) => $"{_prefix}{Alive}{entry.SiloAddress.ToParsableString()}";

    /// <summary>False also when a retry found the first attempt's write. Orleans then reads the table again, as after any conflict.</summary>
    private async Task<bool> WriteAsync(MembershipEntry entry, Condition row, TableVersion version, CancellationToken cancellationToken)
    {
        Transaction change = new Transaction { IsIdempotent = true }
            .When(Condition.ModifiedAt(_prefix + Version, Etag.Revision(version.VersionEtag)), row)
            .Then(
                Operation.Put(_prefix + Version, version.Version.ToString(CultureInfo.InvariantCulture)), Operation.Put(SiloKey(entry), SiloRow.Write(entry)));
        return (await client.CommitAsync(change, null, cancellationToken).ConfigureAwait(false)).Succeeded;
    }
}
