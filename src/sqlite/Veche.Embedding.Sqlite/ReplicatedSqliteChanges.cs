using System.Runtime.CompilerServices;
using Microsoft.Extensions.Primitives;
using Veche.Embedding.Sqlite.Changes;
using Veche.Hosting;

namespace Veche.Embedding.Sqlite;

/// <summary>Commits have changed watched tables, and this member can read the result.</summary>
/// <param name="Tables">The watched tables that may have changed. The set ignores case.</param>
/// <param name="MayBeAnything">True at the start, after a snapshot, and after a change of the schema. <paramref name="Tables"/> then has all watched
/// ones.</param>
public sealed record TableChange(IReadOnlySet<string> Tables, bool MayBeAnything);

/// <summary>
/// Tells code at any member of commits that changed given tables, whichever member made them. No commit is missed, and none waits for a listener. A name that
/// is
/// no table, such as that of a view, matches every commit.
/// </summary>
public static class ReplicatedSqliteChanges
{
    /// <summary>
    /// A token that fires once, shortly after this member has applied the next such commit, and when the member stops. Take it before you read the tables.
    /// Its callbacks run on the thread pool.
    /// </summary>
    /// <param name="replica">The one that <c>AddReplicatedSqlite</c> has registered.</param>
    /// <param name="tables">At least one. An application may watch up to 1,024 different sets.</param>
    public static IChangeToken GetChangeToken(this IReplica<ReplicatedSqlite> replica, params IEnumerable<string> tables) =>
        DatabaseRegistration.Of(replica).Member.Changes.Watch(tables).Current.Token;

    /// <summary>
    /// Yields once when this member has caught up, and then after such commits. Those that come while the consumer is busy are yielded as one.
    /// </summary>
    /// <param name="replica">The one that <c>AddReplicatedSqlite</c> has registered.</param>
    /// <param name="tables">At least one. An application may watch up to 1,024 different sets.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="RefusedException">The member has stopped.</exception>
    public static async IAsyncEnumerable<TableChange> WatchTablesAsync(
        this IReplica<ReplicatedSqlite> replica, IEnumerable<string> tables, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        DatabaseMember member = DatabaseRegistration.Of(replica).Member;
        await member.Replica.CaughtUpAsync(cancellationToken).ConfigureAwait(false);
        TableWatch watch = member.Changes.Watch(tables);
        for (TableWatch.Round? earlier = null; ;)
        {
            TableWatch.Round later = watch.Current;
            yield return watch.Between(earlier, later);
            earlier = later;
            await member.Replica.WhileRunningAsync(later.Ended, cancellationToken).ConfigureAwait(false);
        }
    }
}
