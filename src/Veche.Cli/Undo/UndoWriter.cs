using Veche.Api;
using Veche.Remote;

namespace Veche.Cli.Undo;

/// <summary>
/// Carries out a plan in transactions that compare each key's revision, so no write since the plan is overwritten. A transaction that is refused is
/// halved until the key that causes it is found. The comparisons also make it safe to send one again whose outcome is unknown.
/// </summary>
internal sealed class UndoWriter(Connection connection, UndoPlan plan, UndoPlan receipt, UndoReport report, bool isResumed)
{
    private const int MaxBatchBytes = 512 << 10;
    private const int MaxAttempts = 3;

    private readonly Need _need = new("readwrite", plan.Scope.Keys.Key, plan.Scope.Keys.End);
    private readonly HashSet<UndoStep> _unanswered = new(ReferenceEqualityComparer.Instance);

    /// <summary>The default of --max-txn-ops, until the cluster refuses that many.</summary>
    private int _maxBatchKeys = 128;
    private long _answered;
    private bool _hasFound;

    public UndoCounts Counts { get; } = new();

    public long? FirstRevision { get; private set; }

    public long? LastRevision { get; private set; }

    /// <summary>No other client has written between its first and its last revision.</summary>
    public bool WasAlone => LastRevision - FirstRevision + 1 == _answered && !_hasFound;

    public bool HasWrittenLease { get; private set; }

    /// <summary>Keys that may have been written, and are not counted.</summary>
    public long InDoubt => isResumed ? plan.Counts.Writes + plan.Counts.Left - Counts.Writes - Counts.Left : _unanswered.Count;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Array.ForEach([UndoAction.Changed, UndoAction.LeaseGone, UndoAction.Lock], action => Counts[action] = plan.Counts[action]);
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
        if (steps.Count == 0 || await TryWriteAsync(steps, cancellationToken).ConfigureAwait(false) is not { } obstacle)
        {
            return;
        }

        if (steps is [var only])
        {
            Counts[obstacle]++;
            _unanswered.Remove(only);
            report.Write(only with { Action = obstacle });
            return;
        }

        await WriteAsync(steps[..(steps.Count / 2)], cancellationToken).ConfigureAwait(false);
        await WriteAsync(steps[(steps.Count / 2)..], cancellationToken).ConfigureAwait(false);
    }

    private async Task<TxnResponse> SendAsync(List<UndoStep> steps, CancellationToken cancellationToken)
    {
        TxnRequest request = RequestOf(steps);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                // An interruption waits for the answer, so that the report is exact.
                return await connection.WriteAsync((member, options) => new KV.KVClient(member).TxnAsync(request, options), _need, CancellationToken.None)
                    .ConfigureAwait(false);
            }
            catch (CommandFailedException exception) when (exception.Code == ExitCode.OutcomeUnknown)
            {
                _unanswered.UnionWith(steps);
                if (attempt == MaxAttempts || cancellationToken.IsCancellationRequested)
                {
                    throw;
                }
            }
            catch (CommandFailedException exception) when (attempt > 1 && exception.Code == ExitCode.Unreachable)
            {
                throw new CommandFailedException(ExitCode.OutcomeUnknown, $"outcome unknown: the last transaction got no answer. {exception.Message}");
            }
        }
    }

    /// <summary>Counts the steps if an earlier attempt or run has written them all.</summary>
    private async Task<bool> FindWrittenAsync(List<UndoStep> steps)
    {
        var request = new TxnRequest { Success = { steps.Select(static step => new RequestOp { RequestRange = new() { Key = step.Wanted.Key } }) } };
        TxnResponse response = await connection.ReadAsync(
            (member, options) => new KV.KVClient(member).TxnAsync(request, options), _need, CancellationToken.None).ConfigureAwait(false);
        KeyValue?[] found = [.. response.Responses.Select(static one => one.ResponseRange.Kvs.FirstOrDefault())];
        static bool IsDone(UndoStep step, KeyValue? kv) =>
            step.Action == UndoAction.Delete ? kv is null : kv?.Value == step.Wanted.Value && kv.Lease == step.Wanted.Lease;
        if (steps.Zip(found, IsDone).Contains(false))
        {
            return false;
        }

        // A deleted key does not say when it went.
        long[] revisions = [.. found.SelectMany(kv => kv is null ? [plan.Scope.Planned.Revision + 1, response.Header.Revision] : new[] { kv.ModRevision })];
        Count(steps, found.Select(static kv => kv?.ModRevision ?? 0), revisions.Min(), revisions.Max());
        _hasFound = true;
        return true;
    }

    /// <summary>Notes steps as done. Each comes with its key's new mod revision, which is 0 for a deleted key.</summary>
    private void Count(List<UndoStep> written, IEnumerable<long> modRevisions, long first, long last)
    {
        foreach ((UndoStep step, long modRevision) in written.Zip(modRevisions))
        {
            Counts[step.Action]++;
            receipt.Add(new UndoStep(UndoAction.Written, new KeyValue { Key = step.Wanted.Key, ModRevision = modRevision }));
        }

        _unanswered.ExceptWith(written);
        HasWrittenLease |= written.Exists(static step => step.Wanted.Lease != 0);
        (FirstRevision, LastRevision) = (Math.Min(first, FirstRevision ?? first), Math.Max(last, LastRevision ?? last));
    }

    /// <returns>Why nothing was written; null when all was.</returns>
    private async Task<UndoAction?> TryWriteAsync(List<UndoStep> steps, CancellationToken cancellationToken)
    {
        try
        {
            TxnResponse response = await SendAsync(steps, cancellationToken).ConfigureAwait(false);
            if (!response.Succeeded)
            {
                return InDoubt > 0 && await FindWrittenAsync(steps).ConfigureAwait(false) ? null : UndoAction.Changed;
            }

            long revision = response.Header.Revision;
            Count(steps, steps.Select(step => step.Action == UndoAction.Delete ? 0 : revision), revision, revision);
            _answered++;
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
