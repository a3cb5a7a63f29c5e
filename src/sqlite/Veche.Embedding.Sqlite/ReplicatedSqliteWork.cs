using Veche.Hosting;

namespace Veche.Embedding.Sqlite;

/// <summary>Work on a replicated database that two members must not do at once.</summary>
public static class ReplicatedSqliteWork
{
    /// <summary>
    /// Runs start-up work, such as DbUp's scripts, at one member at a time. It waits for a majority and for the other members' work, however long that takes.
    /// The work may use any connections, and each of its transactions commits by itself. No other member writes until it has ended. If this member is frozen or
    /// cut off meanwhile, the next one goes ahead, and all further writes of this work throw a <see cref="TransactionFailedException"/>.
    /// </summary>
    /// <param name="replica">The one that <c>AddReplicatedSqlite</c> has registered. It may be called between <c>Build</c> and <c>Run</c>.</param>
    /// <param name="work">Every member runs it, so it looks in the database for what is left to do.</param>
    /// <param name="cancellationToken">Ends the wait, and is passed to the work.</param>
    /// <exception cref="OutcomeUnknownException">The work returned, but another member's may have run beside it. What it has committed stays.</exception>
    /// <exception cref="TransactionFailedException">The member has stopped, and the work has not begun.</exception>
    public static async Task RunExclusiveAsync(
        this IReplica<ReplicatedSqlite> replica, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        DatabaseMember member = DatabaseRegistration.Of(replica).Member;
        if (KeptTurn.Of(member) is not null)
        {
            await work(cancellationToken).ConfigureAwait(false);
            return;
        }

        await member.Setup.WaitAsync(cancellationToken).ConfigureAwait(false);
        using var kept = new KeptTurn(member);
        using var database = new DatabaseHandle(member);
        kept.Turn = await database.FindTurnAsync(cancellationToken).ConfigureAwait(false);
        await work(cancellationToken).ConfigureAwait(false);
        try
        {
            await database.FindTurnAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (TransactionFailedException)
        {
            throw new OutcomeUnknownException(
                "this member lost the write turn during its exclusive work, so another member's may have run beside it. Run it again");
        }
    }
}
