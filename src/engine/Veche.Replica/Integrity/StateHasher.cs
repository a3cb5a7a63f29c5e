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
    private readonly string[] _build;
    private volatile bool _doubtsSave = true;
    private volatile bool _isSaveUnstable;
    private (long Since, ulong Hash) _results;
    private (long Since, ulong Hash) _lastResults;

    public StateHasher(IStateMachine stateMachine, StateComparison comparison)
    {
        (_stateMachine, _typed, _comparison) = (stateMachine, stateMachine.Unwrapped as TypedStateMachine, comparison);
        _build = [stateMachine.Unwrapped.GetType().Module.ModuleVersionId.ToString()];
        _results.Since = stateMachine.Applied.Index == 0 ? 1 : 0;
    }

    /// <summary>The data of a check's entry. It is too short for a <see cref="CommandHeader"/>, so no state machine of any version sees a command.</summary>
    public static ReadOnlyMemory<byte> Check { get; } = "veche.check"u8.ToArray();

    /// <summary><c>Save</c> has written one state in two ways, as with a timestamp. Only results are compared from then on.</summary>
    public bool IsSaveUnstable => _isSaveUnstable;

    /// <summary>Pins a state in memory. What it returns gives the <see cref="StateDigest.Recorded"/>, once, on any thread.</summary>
    public static Func<Dictionary<string, ulong>?> PinParts(TypedStateMachine code, Func<Stream>? spillTo, CancellationToken cancellationToken)
    {
        Func<string, bool> isShared = code.SharedPaths();
        IStateImage image = code.CaptureValues(spillTo);
        return () =>
        {
            using (image)
            {
                using var digest = new StateDigest(isExact: false, code.StateShape, cancellationToken, isShared);
                image.WriteTo(digest);
                digest.Complete();
                return digest.Recorded;
            }
        };
    }

    public static bool IsCheck(in Entry entry) => entry.Kind == EntryKind.Command && entry.Data.Span.SequenceEqual(Check.Span);

    /// <summary>Notes the results of a batch. True when it ends with a check.</summary>
    public bool Applied(List<Entry> entries, ApplyBatch batch)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            // A duplicate's result may have been kept by older code.
            if (batch.ResultOf(i) is CommandOutcome { Status: CommandStatus.Applied } outcome && _typed is not null)
            {
                _results.Hash = StateDigest.Mix(_results.Hash + (_typed.HandlerOf(batch.Entries[i])?.HashOf(outcome.Result.Span) ?? 0));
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

    /// <summary>No state had a majority. The next check saves twice, as the first does, to see whether <c>Save</c> is the cause.</summary>
    public void DoubtSave() => _doubtsSave = true;

    /// <summary>Pins the state at a check. What it returns hashes the state, once, on any thread.</summary>
    public Func<HashReport<byte>> Capture(MemberId self, ulong state, Func<Stream>? spillTo, CancellationToken cancellationToken)
    {
        ulong resultFormat = FormatOf((_typed?.ResultNames ?? _build).Append(ResultDigest.Format));
        var report = new HashReport<byte>(
            self.Value, state, _stateMachine.Applied.Index, NotCompared, 0, 0, resultFormat, _lastResults.Since, _lastResults.Hash);
        if (_comparison == StateComparison.ResultsOnly || _isSaveUnstable)
        {
            return () => report;
        }

        Func<string, bool>? isShared = _comparison == StateComparison.Exact ? null : _typed?.SharedPaths();
        IStateImage Pin() => _typed is null ? _stateMachine.CaptureOrSpill(spillTo) : _typed.CaptureValues(spillTo);
        HashReport<byte> Hash(IStateImage image)
        {
            if (image is IHashedImage content)
            {
                Dictionary<string, ulong> parts = content.HashParts(cancellationToken);
                ulong sum = parts.Aggregate(0UL, static (sum, part) => sum + StateDigest.Mix(FormatOf([part.Key]) ^ part.Value));
                return report with { Format = FormatOf(["parts"]), Stored = sum, Parts = parts };
            }

            using var digest = new StateDigest(_comparison == StateComparison.Exact, _typed?.StateShape, cancellationToken, isShared);
            image.WriteTo(digest);
            ulong hash = digest.Complete();
            return digest.IsComparable
                ? report with { Format = StateFormat(isShared), Stored = hash, Parts = digest.Parts.Count > 0 ? digest.Parts : null, Recorded = digest.Recorded }
                : report;
        }

        IStateImage first = Pin();
        IStateImage? second;
        try
        {
            second = _doubtsSave && _typed?.StateShape is null && !_stateMachine.IsDurable ? Pin() : null;
            _doubtsSave = false;
        }
        catch
        {
            first.Dispose();
            throw;
        }

        return () =>
        {
            using (first)
            using (second)
            {
                HashReport<byte> hashed = Hash(first);
                _isSaveUnstable = second is not null && Hash(second).Stored != hashed.Stored;
                return _isSaveUnstable ? report : hashed;
            }
        };
    }

    public static ulong FormatOf(IEnumerable<string> names) => StateDigest.InOrder(Encoding.UTF8.GetBytes(string.Join('\n', names.Order(StringComparer.Ordinal))));

    /// <summary>
    /// New code may write an equal state as other bytes. JSON tells by the paths that count. A typed state machine changes any other format only with its
    /// active version, which is the same for all at one index. Without versions, only one build is compared.
    /// </summary>
    private ulong StateFormat(Func<string, bool>? isShared)
    {
        IEnumerable<string> names = _typed is null ? _build : [];
        if (_typed?.StateShape is { } shape)
        {
            names = shape.Paths.Where(path => isShared is null || (isShared(path) && shape.Types[path] != JsonShape.Computed));
        }

        return FormatOf([$"{_comparison}", .. names]);
    }
}
