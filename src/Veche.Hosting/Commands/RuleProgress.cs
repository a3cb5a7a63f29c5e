using Veche.Replica;

namespace Veche.Hosting;

/// <summary>What a waiter with terms of its own has seen so far. Guarded by the table of waiters.</summary>
internal sealed class RuleProgress(ProposalTerms terms)
{
    private readonly TaskCompletionSource<ProposalOutcome>? _early = terms.TracksSettlement ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;

    /// <summary>With <see cref="ProposalTerms.TracksSettlement"/>: the answer, while the waiter stays until the command is applied.</summary>
    public Task<ProposalOutcome>? Early => _early?.Task;

    public AckRule? Rule => terms.Rule;

    public long? OnlyInTerm => terms.OnlyInTerm;

    /// <summary>Its proposer has been answered already; it is here so that it is proposed again when it was refused, and counted when it is lost.</summary>
    public bool IsUnattended => terms is { AwaitsResult: false, Rule: null } || Early is { IsCompleted: true };

    public bool IsApplied { get; private set; }

    public bool IsAcknowledged { get; private set; }

    /// <summary>Being applied here is more than any rule that does not wait for it: a command that is committed first needs no word from the leader.</summary>
    public bool IsDone => terms.AwaitsResult ? IsApplied && (terms.Rule is null || IsAcknowledged) : IsApplied || (IsAcknowledged && _early is null);

    public ProposalOutcome Outcome => new(IsApplied, IsAcknowledged, _result) { Index = _index, IsCopied = IsApplied && _index <= _copiedIndex };

    private object? _result;
    private long _index;
    private long _copiedIndex;
    private long _firstTerm;

    public void Applied(object? result, long index, long copiedIndex)
    {
        IsApplied = true;
        _result = result;
        _index = index;
        _copiedIndex = copiedIndex;
    }

    public void Acknowledged(long term)
    {
        IsAcknowledged |= term >= _firstTerm;
        if (IsAcknowledged)
        {
            _early?.TrySetResult(Outcome);
        }
    }

    /// <summary>What a lost copy has reached says nothing of the next one.</summary>
    public void RetryFrom(long term) => (_firstTerm, IsAcknowledged) = (term, false);
}
