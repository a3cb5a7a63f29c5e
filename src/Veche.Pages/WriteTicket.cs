namespace Veche.Pages;

/// <summary>Why a transaction is not known to be committed.</summary>
/// <param name="Reason">For the caller.</param>
/// <param name="IsUnknown">It may be committed, now or later. Otherwise it never will be.</param>
internal sealed record WriteFailure(string Reason, bool IsUnknown = false);

/// <summary>One write transaction at the <see cref="WriteDriver"/>. Its methods must not call the driver.</summary>
/// <param name="maxHoldNs">How long it may keep other writers waiting before its commit.</param>
internal abstract class WriteTicket(long maxHoldNs)
{
    public long MaxHoldNs => maxHoldNs;

    public long EnteredNs { get; set; }

    /// <summary>It may run. The view is its own to dispose of; after an exclusive commit, not before <see cref="End"/>.</summary>
    public abstract void Admit(FileView view);

    /// <summary>Called once, also without an admission. Null when all that it has read and committed is confirmed.</summary>
    public abstract void End(WriteFailure? failure);
}
