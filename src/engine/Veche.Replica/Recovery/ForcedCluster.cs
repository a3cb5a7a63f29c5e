using System.Globalization;
using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Recovery;

/// <summary>What a start did about a request to force a new cluster.</summary>
internal enum ForceOutcome
{
    /// <summary>There was no such request.</summary>
    NotAsked,

    /// <summary>The member is now the only one.</summary>
    Forced,

    /// <summary>An earlier start has used the request up. The member starts as usual.</summary>
    AlreadyForced,
}

/// <summary>
/// Makes a member the only one of its cluster, once. The request is a setting, and settings get left in files: forcing at each start would drop the members
/// that were added since, with the writes that only they have. So a request counts again only after a start without it.
/// Two empty files beside the log remember this, each with the term of the forced entry in its name.
/// </summary>
internal static class ForcedCluster
{
    private const string ForcedPrefix = LogFiles.Forced;
    private const string ClearedPrefix = LogFiles.ForceCleared;

    /// <summary>Carries out the request of one start, or notes that there was none.</summary>
    /// <param name="disk">The member's disk.</param>
    /// <param name="options">How its log is opened.</param>
    /// <param name="recovery">Its open log. Replaced when the log was changed.</param>
    /// <param name="isAsked">The member was started with the request.</param>
    /// <param name="context">For the state machine, with the new configuration.</param>
    public static ForceOutcome Apply(IDisk disk, LogOptions options, ref LogRecovery recovery, bool isAsked, ReadOnlyMemory<byte> context)
    {
        MemberId self = options.Identity.MemberId;
        if (UnclearedTerm(disk, recovery.Start, self) is { } term)
        {
            // The entry alone may be the record: after a crash right behind it, or from a version without these files. It will be compacted.
            Mark(disk, isAsked ? ForcedPrefix : ClearedPrefix, term);
            return isAsked ? ForceOutcome.AlreadyForced : ForceOutcome.NotAsked;
        }

        if (!isAsked)
        {
            return ForceOutcome.NotAsked;
        }

        LogPosition last = recovery.Log.Last;
        Mark(disk, ForcedPrefix, AppendOnlyMember(recovery, self, context));
        recovery = WriteAheadLog.Open(disk, options);
        return recovery.Log.PositionAt(last.Index) == last && IsUsedUp(disk, recovery.Start, self)
            ? ForceOutcome.Forced
            : throw new InvariantBrokenException($"A forced start must keep the log through {last}, and use its request up.");
    }

    /// <summary>True when a request would not be carried out again.</summary>
    /// <param name="disk">The member's disk.</param>
    /// <param name="start">What its log holds; null to go by the files alone.</param>
    /// <param name="self">The member.</param>
    public static bool IsUsedUp(IDisk disk, RaftStart? start, MemberId self) => UnclearedTerm(disk, start, self) is not null;

    /// <summary>The term of the last forced entry; 0 for none.</summary>
    public static long LastTerm(IDisk disk) => Math.Max(MarkedTerm(disk, ForcedPrefix), MarkedTerm(disk, ClearedPrefix));

    private static long? UnclearedTerm(IDisk disk, RaftStart? start, MemberId self)
    {
        long forced = Math.Max(MarkedTerm(disk, ForcedPrefix), start is null ? 0 : TermOfForcedEntry(start, self));
        return forced > MarkedTerm(disk, ClearedPrefix) ? forced : null;
    }

    /// <summary>An elected leader commits an entry of its term before it changes the configuration, so only a forced one is the first of its term.</summary>
    private static long TermOfForcedEntry(RaftStart start, MemberId self)
    {
        long forced = 0;
        long previous = start.Base.Position.Term;
        foreach (EntrySummary entry in start.Entries)
        {
            if (entry.Term > previous && entry.Configuration is { AllMembers: [var only] } && only == self)
            {
                forced = entry.Term;
            }

            previous = entry.Term;
        }

        return forced;
    }

    /// <summary>Ends the log with a configuration of this member alone, in a term of its own, which is returned. Closes the log.</summary>
    private static long AppendOnlyMember(LogRecovery recovery, MemberId self, ReadOnlyMemory<byte> context)
    {
        using WriteAheadLog log = recovery.Log;
        long term = Math.Max(recovery.Start.HardState.Term, log.Last.Term) + 1;
        log.Write(new LogWrite
        {
            WriteId = 1,
            HardState = new HardState(term, self),
            Entries = [new Entry(log.Last.Index + 1, term, EntryKind.Configuration, ConfigurationEntry.Encode(Configuration.Of([self]), context.Span))],
        });
        log.Sync();
        return term;
    }

    private static long MarkedTerm(IDisk disk, string prefix) => disk.List().Select(name => TermIn(name, prefix)).DefaultIfEmpty().Max();

    private static long TermIn(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.Ordinal)
        && long.TryParse(name.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long term)
            ? term
            : 0;

    private static void Mark(IDisk disk, string prefix, long term)
    {
        using (IDiskFile file = disk.Open(prefix + term.ToString(CultureInfo.InvariantCulture)))
        {
            file.Sync();
        }

        disk.SyncDirectory();
        foreach (string older in disk.List().Where(name => TermIn(name, prefix) is > 0 and long marked && marked < term))
        {
            disk.Delete(older);
        }
    }
}
