using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Keys;

namespace Veche.Cli.Undo;

/// <summary>
/// Carries out a plan in transactions that compare each key's revision, so no write since the plan is overwritten. A transaction that is refused is
/// halved until the key that causes it is found.
/// </summary>
internal sealed class UndoWriter(Connection connection, KeyRange keys, UndoReport report)
{
    private const int MaxBatchBytes = 512 << 10;

    /// <summary>The default of --max-txn-ops, until the cluster refuses that many.</summary>
    private int _maxBatchKeys = 128;

    public UndoCounts Counts { get; } = new();

    public long? FirstRevision { get; private set; }

    public long? LastRevision { get; private set; }

    public long Transactions { get; private set; }

    public async Task RunAsync(UndoPlan plan, CancellationToken cancellationToken)
    {
        (Counts[UndoAction.Changed], Counts[UndoAction.LeaseGone]) = (plan.Counts[UndoAction.Changed], plan.Counts[UndoAction.LeaseGone]);
        List<UndoStep> batch = [];
        int batchBytes = 0;
        foreach (UndoStep step in plan.Read().Where(static step => step.IsWrite))
        {
            int bytes = (2 * step.Wanted.Key.Length) + step.Wanted.Value.Length;
            if (batch.Count >= _maxBatchKeys || batchBytes + bytes > MaxBatchBytes)
            {
                await WriteAsync(batch, cancellationToken).ConfigureAwait(false);
                report.Progress("wrote", Counts.Writes, plan.Counts.Writes);
                (batch, batchBytes) = ([], 0);
            }

            batch.Add(step);
            batchBytes += bytes;
        }

        await WriteAsync(batch, cancellationToken).ConfigureAwait(false);
    }

    private static TxnRequest RequestOf(List<UndoStep> steps)
    {
        var request = new TxnRequest();
        foreach ((UndoAction action, KeyValue wanted) in steps)
        {
            request.Compare.Add(new Compare { Key = wanted.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = wanted.ModRevision });
            request.Success.Add(action == UndoAction.Delete
                ? new RequestOp { RequestDeleteRange = new() { Key = wanted.Key } }
                : new RequestOp { RequestPut = new() { Key = wanted.Key, Value = wanted.Value, Lease = wanted.Lease } });
        }

        return request;
    }

    private async Task WriteAsync(List<UndoStep> steps, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (steps.Count == 0 || await TryWriteAsync(steps).ConfigureAwait(false) is not { } obstacle)
        {
            return;
        }

        if (steps is [var only])
        {
            Counts[obstacle]++;
            report.Write(only with { Action = obstacle });
            return;
        }

        await WriteAsync(steps[..(steps.Count / 2)], cancellationToken).ConfigureAwait(false);
        await WriteAsync(steps[(steps.Count / 2)..], cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Why nothing was written; null when all was.</returns>
    private async Task<UndoAction?> TryWriteAsync(List<UndoStep> steps)
    {
        TxnRequest request = RequestOf(steps);
        try
        {
            // An interruption waits for the answer, so that the report is exact.
            TxnResponse response = await connection.WriteAsync(
                (member, options) => new KV.KVClient(member).TxnAsync(request, options), new Need("readwrite", keys.Key, keys.End), CancellationToken.None)
                .ConfigureAwait(false);
            if (!response.Succeeded)
            {
                return UndoAction.Changed;
            }

            steps.ForEach(step => Counts[step.Action]++);
            LastRevision = response.Header.Revision;
            FirstRevision ??= LastRevision;
            Transactions++;
            return null;
        }
        catch (CommandFailedException exception) when (exception.Refusal?.Detail == "etcdserver: requested lease not found")
        {
            return UndoAction.LeaseGone;
        }
        catch (CommandFailedException exception) when (exception.Refusal?.Detail == "etcdserver: request is too large")
        {
            return UndoAction.TooLarge;
        }
        catch (CommandFailedException exception) when (exception.Refusal?.Detail == "etcdserver: too many operations in txn request" && steps.Count > 1)
        {
            _maxBatchKeys = steps.Count / 2;
            return UndoAction.TooLarge;
        }
    }
}
