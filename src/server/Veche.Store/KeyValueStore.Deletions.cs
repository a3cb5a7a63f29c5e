using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>The space that a large deletion takes until it is flushed.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>A deletion writes a key three times, and a fourth time if it has a lease.</summary>
    private const int CopiesOfDeletedKey = 4;
    private const int DeletedKeyOverheadBytes = 130;

    /// <summary>Set before the store is used. Default null: no limit.</summary>
    internal SpillLimits? SpillLimits { get; set; }

    /// <summary>No deletion writes more.</summary>
    internal long MaxDeletionBytes => (CopiesOfDeletedKey * UsedBytes) + (DeletedKeyOverheadBytes * Keys);

    /// <summary>Whether a command's deletions would write more than so many bytes now. False for one that the caller may not make.</summary>
    internal bool DeletesMoreThan(long maxBytes, Command command)
    {
        using OpenState state = OpenReading();
        if (RequestPermissions.Check(state.Auth, command, (id, range) => LeaseKeys.Read(state.View, id, range)) is not null)
        {
            return false;
        }

        long bytes = 0;
        bool Fits(int keyLength) => (bytes += ((long)CopiesOfDeletedKey * keyLength) + DeletedKeyOverheadBytes) <= maxBytes;
        if (command.LeaseRevoke is { } lease)
        {
            return !LeaseKeys.Read(state.View, lease.ID, KeyRange.All).All(key => Fits(key.Length));
        }

        CommittedKeyValues source = state.KeyValues();
        foreach (DeleteRangeRequest deletion in command.Txn is null ? [command.DeleteRange] : DeletionsOf(Transaction.Choose(command.Txn, source)))
        {
            source.ForEach(new KeyRange(deletion.Key, deletion.RangeEnd), source.Revision, record => Fits(new KeyValueFields(record).Key.Length));
        }

        return bytes > maxBytes;
    }

    private static IEnumerable<DeleteRangeRequest> DeletionsOf(Transaction transaction) => transaction.Operations.SelectMany((operation, i) => operation switch
    {
        { RequestDeleteRange: { } deletion } => [deletion],
        { RequestTxn: not null } => DeletionsOf(transaction.NestedAt(i)),
        _ => [],
    });
}
