using Veche.Client;

namespace Veche.Orleans;

/// <summary>
/// What grains want to be reminded of. Each silo looks after the grains in its part of a ring of hashes, so the hash stands first in
/// the key, and the part is a range.
/// </summary>
internal sealed class VecheReminderTable(IVecheClient client, string serviceId, VecheReminderOptions options) : IReminderTable
{
    private static readonly CallSettings Latest = new() { ReadConcern = ReadConcern.Linearizable };

    private readonly string _prefix = $"{options.Prefix}{Uri.EscapeDataString(serviceId)}/";

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        new(await ReadAsync(KeyRange.Prefix(GrainPrefix(grainId)), cancellationToken).ConfigureAwait(false));

    /// <summary>
    /// Those whose grain's hash is after <paramref name="begin"/>, up to and with <paramref name="end"/>. Where the end is not after the beginning, the part
    /// goes over the top of the ring.
    /// </summary>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        KeyRange all = KeyRange.Prefix(_prefix);
        if (begin < end)
        {
            return new ReminderTableData(await ReadAsync(new KeyRange(After(begin), After(end)), cancellationToken).ConfigureAwait(false));
        }

        // A reminder never changes its hash, so none is missed or seen twice between the two reads.
        List<ReminderEntry> reminders = await ReadAsync(new KeyRange(After(begin), all.End), cancellationToken).ConfigureAwait(false);
        reminders.AddRange(await ReadAsync(new KeyRange(all.Start, After(end)), cancellationToken).ConfigureAwait(false));
        return new ReminderTableData(reminders);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        await client.GetAsync(Key(grainId, reminderName), Latest, cancellationToken).ConfigureAwait(false) is { } stored ? ReminderRow.Read(stored) : null;

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        Transaction write = new Transaction { IsIdempotent = true }.Then(Operation.Put(Key(entry.GrainId, entry.ReminderName), ReminderRow.Write(entry)));
        return Etag.Of((await client.CommitAsync(write, null, cancellationToken).ConfigureAwait(false)).Info.Revision);
    }

    /// <summary>Reads first, to tell a row that was never there from one that an attempt without a response has removed.</summary>
    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        string key = Key(grainId, reminderName);
        if ((await client.GetAsync(key, Latest, cancellationToken).ConfigureAwait(false))?.ModRevision != Etag.Revision(eTag))
        {
            return false;
        }

        Transaction removal = new Transaction { IsIdempotent = true }
            .When(Condition.ModifiedAt(key, Etag.Revision(eTag)))
            .Then(Operation.Delete(key))
            .Otherwise(Operation.Read(KeyRange.Of(key)));
        return await client.CommitAsync(removal, null, cancellationToken).ConfigureAwait(false) is { Succeeded: true } or { Reads: [[]] };
    }

    public Task TestOnlyClearTable(CancellationToken cancellationToken) => client.DeleteAsync(KeyRange.Prefix(_prefix), null, cancellationToken);

    // For callers of before there were tokens.
    Task<ReminderTableData> IReminderTable.ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    Task<ReminderTableData> IReminderTable.ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    Task<ReminderEntry?> IReminderTable.ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, CancellationToken.None);

    Task<string?> IReminderTable.UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    Task<bool> IReminderTable.RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    Task IReminderTable.TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    private async Task<List<ReminderEntry>> ReadAsync(KeyRange range, CancellationToken cancellationToken) =>
        [.. (await client.RangeAsync(range, null, Latest, cancellationToken).ConfigureAwait(false)).Items.Select(ReminderRow.Read)];

    /// <summary>The first key that may come after all those of a hash: they go on with a slash, and a zero is the character behind it.</summary>
    private string After(uint hash) => $"{_prefix}{hash:X8}0";

    private string GrainPrefix(GrainId grain) => $"{_prefix}{grain.GetUniformHashCode():X8}/{Uri.EscapeDataString(grain.ToString())}/";

    private string Key(GrainId grain, string reminder) => GrainPrefix(grain) + Uri.EscapeDataString(reminder);
}
