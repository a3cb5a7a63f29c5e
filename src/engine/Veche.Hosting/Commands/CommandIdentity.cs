using Veche.Raft;

namespace Veche.Hosting;

/// <summary>Identifies a command in any member's log.</summary>
/// <param name="Origin">The member that proposed the command.</param>
/// <param name="Sequence">That member's sequence number for the command; never reused.</param>
/// <param name="AfterIndex">An index that was committed before the command was created. The command can only come after it.</param>
public readonly record struct CommandIdentity(MemberId Origin, long Sequence, long AfterIndex);

/// <summary>The result of searching the log for a command.</summary>
/// <param name="Index">The index at which the command is committed; 0 when it was not found.</param>
/// <param name="SearchedFrom">
/// The first index searched. It is greater than <see cref="CommandIdentity.AfterIndex"/> + 1 when those entries were trimmed from the log.
/// </param>
/// <param name="SearchedThrough">The last index searched: the commit index when the search began.</param>
internal readonly record struct CommandSearch(long Index, long SearchedFrom, long SearchedThrough);
