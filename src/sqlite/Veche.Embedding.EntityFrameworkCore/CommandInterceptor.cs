using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Awaits the read barrier before a query, and the turn and the commit around a write outside a transaction.</summary>
internal sealed class CommandInterceptor : DbCommandInterceptor
{
    public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken)
    {
        await (eventData.Connection.Replicated()?.PassBarrierAsync(cancellationToken) ?? default).ConfigureAwait(false);
        return result;
    }

    public override ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken)
    {
        eventData.Connection.Replicated()?.EndCall();
        return new(result);
    }

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken)
    {
        if (!eventData.Connection.IsInTransaction() && eventData.Connection.Replicated() is { } database && Writes(command, eventData))
        {
            await database.ReserveAsync(command.CommandTimeout, isInteractive: false, cancellationToken).ConfigureAwait(false);
            database.DeferCommit();
        }

        return result;
    }

    public override async ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken)
    {
        await (eventData.Connection.Replicated()?.EndCallAsync() ?? default).ConfigureAwait(false);
        return result;
    }

    public override int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result)
    {
        eventData.Connection.Replicated()?.EndCall();
        return result;
    }

    public override void CommandFailed(DbCommand command, CommandErrorEventData eventData) => eventData.Connection.Replicated()?.EndCall();

    public override Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken)
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    public override Task CommandCanceledAsync(DbCommand command, CommandEndEventData eventData, CancellationToken cancellationToken) =>
        eventData.Connection.Replicated()?.EndCallAsync().AsTask() ?? Task.CompletedTask;

    /// <summary>Only a hint: any other statement that writes waits on its thread.</summary>
    private static bool Writes(DbCommand command, CommandEventData eventData) =>
        eventData.CommandSource is CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete
        || Array.Exists(["INSERT", "UPDATE", "DELETE"], verb => command.CommandText.AsSpan().TrimStart().StartsWith(verb, StringComparison.OrdinalIgnoreCase));
}
