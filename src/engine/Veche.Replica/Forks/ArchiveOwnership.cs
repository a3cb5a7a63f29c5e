using Veche.Raft;

namespace Veche.Replica.Forks;

/// <summary>A member that wants to write to an archive.</summary>
/// <param name="Applied">Its history, with a lineage that ends there.</param>
/// <param name="Leads">It is the leader, and has applied an entry of its term.</param>
/// <param name="FirstLedTerm">The first term in which this process knew a leader; null for none yet.</param>
/// <param name="RefoundedTerm">The first term after the last restore or forced start; 0 for none.</param>
/// <param name="NowMs">On a monotonic clock.</param>
internal readonly record struct Claimant(History Applied, bool Leads, long? FirstLedTerm, long RefoundedTerm, long NowMs);

/// <summary>What a member does about the ownership of its archive.</summary>
internal abstract record OwnershipStep
{
    /// <summary>It may write the entries through its applied term, and apply the retention.</summary>
    public sealed record Proceed : OwnershipStep;

    public sealed record Wait : OwnershipStep;

    public sealed record Refused(ArchiveClaim Owner, ArchiveClaim Own) : OwnershipStep;

    /// <summary>Write this, and ask again.</summary>
    public sealed record Write(ArchiveClaim Claim) : OwnershipStep;

    /// <summary>Commit any entry, and ask again. Only a leader with a quorum can, and a clone of it then lacks that entry.</summary>
    public sealed record Commit : OwnershipStep;
}

/// <summary>
/// Keeps a second cluster out of an archive. A clone of a quiet cluster continues the archive as a restart would, so a cluster that has started anew first
/// leaves a claim, and waits for a running owner to answer it. Without an answer, only the address of one of the owner's members tells a restart from a clone.
/// See docs/design/forks.md.
/// </summary>
/// <param name="self">This process, without a history.</param>
internal sealed class ArchiveOwnership(ArchiveClaim self)
{
    private (string Name, long SinceMs) _pending;

    public static ArchiveClaim? OwnerOf(IEnumerable<ArchiveClaim> claims) =>
        claims.Where(static claim => claim.IsGranted).MaxBy(static claim => (claim.Rank, claim.Writer));

    /// <summary>Then the owner must begin a timeline. Its log may have the same index and term there, and a base has no entry to compare.</summary>
    public static bool EndsWithEarlierOwner(IEnumerable<ArchiveClaim> claims, string end) => OwnerOf(claims) is { Rank.Epoch: > 1 } owner && owner.EndAtGrant == end;

    /// <summary>The claims of other histories than the owner's.</summary>
    public static IEnumerable<ArchiveClaim> Rivals(IReadOnlyCollection<ArchiveClaim> claims, (string Name, LogPosition Last) end) =>
        OwnerOf(claims) is { } owner
            ? claims.Where(claim => !claim.IsGranted && IsOther(claim.History, Archived(owner, end), isComplete: claim.Rank == owner.Rank))
            : [];

    /// <summary>
    /// A history that parted from the first owner's before that got the archive. Then the owner only came first, and either may be the clone. A later owner
    /// that shares no entry with it does not count: it was restored or emptied.
    /// </summary>
    public static ArchiveClaim? Contender(IReadOnlyCollection<ArchiveClaim> claims) =>
        OwnerOf(claims.Where(static claim => claim.Rank.Epoch == 1)) is { } first
            ? claims.OrderByDescending(static claim => claim.IsGranted).FirstOrDefault(claim =>
                claim.History.IsForkOf(first.History) && claim.History.SharedIndex(first.History) is var shared
                && shared < first.FirstIndex && (shared > 0 || claim.Rank.Epoch == 1))
            : null;

    /// <summary>Those that say nothing which the owner's does not. An earlier owner's last one stays, so that it cannot take the archive back.</summary>
    public static IEnumerable<ArchiveClaim> Obsolete(IReadOnlyCollection<ArchiveClaim> claims) =>
        OwnerOf(claims) is { } owner
            ? claims.Where(claim => claim.IsMember ? claim.Rank.Epoch < owner.Rank.Epoch : claim.Name != owner.Name && owner.History.Contains(claim.History))
            : [];

    /// <param name="member">This one.</param>
    /// <param name="claims">All in the archive, listed after <see cref="Claimant.NowMs"/>.</param>
    /// <param name="end">The archive's last object and entry; an empty name for none.</param>
    public OwnershipStep Next(Claimant member, IReadOnlyCollection<ArchiveClaim> claims, (string Name, LogPosition Last) end)
    {
        History own = member.Applied;
        ArchiveClaim claim = self with { History = own };
        bool hasBeenLed = own.LastTerm >= member.FirstLedTerm;
        if (OwnerOf(claims) is not { } owner)
        {
            return hasBeenLed
                ? new OwnershipStep.Write(claim.Granted(epoch: 1, end.Name, isUnconfirmed: false) with { FirstIndex = own.Index })
                : new OwnershipStep.Wait();
        }

        claim = claim with { Rank = owner.Rank };
        History archived = Archived(owner, end);
        if (IsOther(own, archived, isComplete: member.Leads))
        {
            return hasBeenLed ? TakeOver(member, claims, owner, archived, claim, end.Name) : new OwnershipStep.Wait();
        }

        ArchiveClaim renewed = claim.Granted(owner.Rank.Epoch, owner.EndAtGrant, owner.IsUnconfirmed) with { FirstIndex = owner.FirstIndex };
        if (own.LastTerm == archived.LastTerm)
        {
            // A copy has this term too, until it elects a leader. A member has heard from the term's leader.
            return hasBeenLed && !IsRecorded(claims, owner) ? new OwnershipStep.Write(self with { Rank = (owner.Rank.Epoch, 0) })
                : member.Leads ? Answer(claims, owner, renewed)
                : new OwnershipStep.Proceed();
        }

        if (own.Index <= archived.Index)
        {
            return new OwnershipStep.Wait();
        }

        // A process that has run since the owner's term is no clone. Nor is one in the owner's place, but a forced one may have left a majority behind.
        bool isOwner = member.FirstLedTerm <= archived.LastTerm || (owner.Place == self.Place && member.RefoundedTerm <= archived.LastTerm);
        return isOwner
            ? new OwnershipStep.Write(renewed)
            : Ask(claims, owner, claim, IsKnown(claims, owner) ? renewed : Successor(claims, owner, claim, end.Name), member.NowMs);
    }

    /// <summary>The owner renews its claim only in a new term, so the archive's end says how far it has come.</summary>
    private static History Archived(ArchiveClaim owner, (string Name, LogPosition Last) end) =>
        end.Name != owner.EndAtGrant && end.Last.Term == owner.History.LastTerm && end.Last.Index > owner.History.Index
            ? owner.History with { Index = end.Last.Index }
            : owner.History;

    /// <summary>The owner's lineage may not reach back to a shorter log. But a leader of its own history lacks nothing, or was just deposed.</summary>
    private static bool IsOther(History own, History archived, bool isComplete) =>
        own.IsForkOf(archived) || (isComplete && own.Index < archived.Index && archived.Lineage.TermAt(own.Index) == 0);

    /// <summary>Any higher rank refuses the claims that wait, once its history is no part of theirs.</summary>
    private static OwnershipStep Answer(IReadOnlyCollection<ArchiveClaim> claims, ArchiveClaim owner, ArchiveClaim renewed)
    {
        if (claims.FirstOrDefault(claim => !claim.IsGranted && claim.Rank == owner.Rank && !renewed.History.Contains(claim.History)) is not { } open)
        {
            return new OwnershipStep.Proceed();
        }

        return renewed.Rank.Index > owner.Rank.Index && !open.History.Contains(renewed.History) ? new OwnershipStep.Write(renewed) : new OwnershipStep.Commit();
    }

    private bool IsRecorded(IEnumerable<ArchiveClaim> claims, ArchiveClaim owner) =>
        claims.Any(claim => claim.IsMember && claim.Rank.Epoch == owner.Rank.Epoch && claim.IsAt(self));

    /// <summary>A member of the owner has run at this process's address.</summary>
    private bool IsKnown(IEnumerable<ArchiveClaim> claims, ArchiveClaim owner) => owner.IsAt(self) || IsRecorded(claims, owner);

    private ArchiveClaim Successor(IEnumerable<ArchiveClaim> claims, ArchiveClaim owner, ArchiveClaim claim, string end) =>
        claim.Granted(owner.Rank.Epoch + 1, end, isUnconfirmed: owner.IsUnconfirmed || !IsKnown(claims, owner));

    /// <summary>A restore or a forced start is an operator's choice of history. It counts once, and not against an owner that has answered.</summary>
    private OwnershipStep TakeOver(Claimant member, IReadOnlyCollection<ArchiveClaim> claims, ArchiveClaim owner, History archived, ArchiveClaim claim, string end)
    {
        History own = member.Applied;
        List<ArchiveClaim> earlier = [.. claims.Where(one => !one.IsGranted && !archived.Contains(one.History)
            && (one.Writer == self.Writer || own.Contains(one.History)))];
        bool isUsedUp = claims.Any(one => one.IsGranted && own.Lineage.TermAt(own.SharedIndex(one.History)) >= member.RefoundedTerm);
        if (!isUsedUp && earlier.TrueForAll(one => one.Rank == owner.Rank))
        {
            return Ask(claims, owner, claim, Successor(claims, owner, claim, end), member.NowMs);
        }

        return earlier is [var first, ..] ? new OwnershipStep.Refused(owner, first) : new OwnershipStep.Write(claim);
    }

    private OwnershipStep Ask(IReadOnlyCollection<ArchiveClaim> claims, ArchiveClaim owner, ArchiveClaim claim, ArchiveClaim granted, long nowMs)
    {
        if (!claims.Any(one => one.Name == claim.Name))
        {
            return new OwnershipStep.Write(claim);
        }

        // A new member waits longer, so that one with a known address speaks for their cluster first.
        long waitMs = IsKnown(claims, owner) ? owner.AnswerMs : 2 * owner.AnswerMs;
        _pending = _pending.Name == claim.Name ? _pending : (claim.Name, nowMs);
        return nowMs - _pending.SinceMs >= waitMs ? new OwnershipStep.Write(granted) : new OwnershipStep.Wait();
    }
}
