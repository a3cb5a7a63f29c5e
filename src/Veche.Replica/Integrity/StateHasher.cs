using System.Text;
using Veche.Raft;

namespace Veche.Replica.Integrity;

/// <summary>
/// The hashes of an application's state machine at each check: of what it saves, and of the results since the check before. Used by the thread that applies.
/// </summary>
internal sealed class StateHasher
{
    /// <summary>The format of a report that says nothing of the state.</summary>
    public const ulong NotCompared = 0;

    private readonly IStateMachine _stateMachine;
    private readonly TypedStateMachine? _typed;
    private readonly StateComparison _comparison;
    private readonly ulong _format;
    private readonly ulong _resultsFormat;
    private (long Since, ulong Hash) _results;
    private (long Since, ulong Hash) _lastResults;

    public StateHasher(IStateMachine stateMachine, StateComparison comparison)
    {
        (_stateMachine, _typed, _comparison) = (stateMachine, stateMachine.Unwrapped as TypedStateMachine, comparison);

        // New code may write an equal state or result as other bytes. JSON tells by its names. A typed state machine changes any other format
        // of its state only with its active version, which is the same for all at one index. Without versions, only one build is compared.
        string[] build = [stateMachine.Unwrapped.GetType().Module.ModuleVersionId.ToString()];
        _format = comparison == StateComparison.ResultsOnly ? NotCompared
            : FormatOf([$"{comparison}", .. (IEnumerable<string>?)_typed?.StateShape?.Paths ?? (_typed is null ? build : [])]);
        _resultsFormat = FormatOf(_typed?.ResultNames ?? build);
        _results.Since = stateMachine.Applied.Index == 0 ? 1 : 0;
    }

    /// <summary>The data of a check's entry. It is too short for a <see cref="CommandHeader"/>, so no state machine of any version sees a command.</summary>
    public static ReadOnlyMemory<byte> Check { get; } = "veche.check"u8.ToArray();

    public static bool IsCheck(in Entry entry) => entry.Kind == EntryKind.Command && entry.Data.Span.SequenceEqual(Check.Span);

    /// <summary>Notes the results of a batch. True when it ends with a check.</summary>
    public bool Applied(List<Entry> entries, ApplyBatch batch)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            // A duplicate's result may have been kept by older code.
            if (batch.ResultOf(i) is CommandOutcome { Status: CommandStatus.Applied } outcome && _typed is not null)
            {
                _results.Hash = StateDigest.Mix(StateDigest.InAnyOrder(outcome.Result.Span, _results.Hash));
            }
            else if (IsCheck(entries[i]))
            {
                (_lastResults, _results) = (_results, (entries[i].Index, 0));
            }
        }

        return IsCheck(entries[^1]);
    }

    /// <summary>Another state was installed, so the results before it are unknown.</summary>
    public void Installed() => _results = default;

    /// <summary>Pins the state at a check. What it returns hashes the state, once, on any thread.</summary>
    public Func<HashReport<byte>> Capture(MemberId self, ulong state, Func<Stream>? spillTo, CancellationToken cancellationToken)
    {
        var report = new HashReport<byte>(self.Value, state, _stateMachine.Applied.Index, _format, 0, 0, _resultsFormat, _lastResults.Since, _lastResults.Hash);
        if (_comparison == StateComparison.ResultsOnly)
        {
            return () => report;
        }

        IStateImage image = _typed is null ? _stateMachine.CaptureOrSpill(spillTo) : _typed.CaptureState(spillTo);
        return () =>
        {
            using (image)
            {
                using var digest = new StateDigest(_comparison == StateComparison.Exact, _typed?.StateShape, cancellationToken);
                image.WriteTo(digest);
                ulong hash = digest.Complete();
                return digest.IsComparable ? report with { Stored = hash } : report with { Format = NotCompared };
            }
        };
    }

    private static ulong FormatOf(IEnumerable<string> names) => StateDigest.InOrder(Encoding.UTF8.GetBytes(string.Join('\n', names.Order(StringComparer.Ordinal))));
}
