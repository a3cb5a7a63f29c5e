using Microsoft.Extensions.Logging;

namespace Veche.Hosting.Archiving;

/// <summary>What a member tells its operator about its archive. Event ids 340 to 344, 640 to 679, and 720.</summary>
internal sealed partial class ArchiveLog(ILogger logger)
{
    [LoggerMessage(
        EventId = 340,
        EventName = "ArchiveWaits",
        Level = LogLevel.Error,
        Message = "the archive cannot be written: {Reason}. It is tried again; the log keeps what is missing there, within a bound")]
    public partial void Waits(string reason);

    [LoggerMessage(
        EventId = 647,
        EventName = "ArchiveEndIsGone",
        Level = LogLevel.Error,
        Message = "the archive no longer has {Name}, so files were deleted or moved. Earlier points may be lost; `veche backup verify` shows which")]
    public partial void EndIsGone(string name);

    [LoggerMessage(EventId = 341, EventName = "ArchiveGoesOn", Level = LogLevel.Information, Message = "the archive is written again")]
    public partial void GoesOn();

    [LoggerMessage(
        EventId = 342,
        EventName = "ArchiveGap",
        Level = LogLevel.Warning,
        Message = "the archive has a gap: the log no longer holds what was missing there. No state between index {First} and {Last} can be restored; "
            + "everything after it can")]
    public partial void Gap(long first, long last);

    [LoggerMessage(
        EventId = 343,
        EventName = "ArchiveBase",
        Level = LogLevel.Information,
        Message = "wrote the whole state at revision {Revision} (index {Index}) into the archive")]
    public partial void Base(long revision, long index);

    [LoggerMessage(
        EventId = 344,
        EventName = "ArchiveCleared",
        Level = LogLevel.Information,
        Message = "removed {Count} objects from the archive that its retention no longer needs")]
    public partial void Cleared(int count);

    [LoggerMessage(
        EventId = 640,
        Level = LogLevel.Warning,
        Message = "the archive has {Count} committed entries that this cluster lacks (index {First} to {Last}, the last applied at {Time}), as after forcing "
            + "a member that lagged. A new timeline begins without them. `veche backup verify` shows their revisions, and "
            + "`veche restore --from {Archive} --timeline {Timeline}` restores the state with them")]
    public partial void HasMore(long count, long first, long last, string time, string archive, string timeline);

    [LoggerMessage(
        EventId = 641,
        Level = LogLevel.Error,
        Message = "the members do not share one archive: member {Member} sees timeline {Timeline}, which is not in {Archive} here. Each place holds only "
            + "a part of the history. Set {Setting} to one place that all members reach, and copy the parts into it")]
    public partial void NotShared(string member, string timeline, string archive, string setting);

    [LoggerMessage(EventId = 642, Level = LogLevel.Information, Message = "the archive now has the timelines that the other members see")]
    public partial void Shared();

    [LoggerMessage(
        EventId = 643,
        Level = LogLevel.Warning,
        Message = "the wall clock has jumped by {Seconds} s at revision {Revision}. Times in the archive are wrong on one side of that, so restore by "
            + "--to-revision there. The retention ignores the jump")]
    public partial void ClockJumped(long seconds, long revision);

    [LoggerMessage(EventId = 644, Level = LogLevel.Information, Message = "claimed the archive, which was last written by {Owner}")]
    public partial void Claimed(string owner);

    [LoggerMessage(EventId = 645, Level = LogLevel.Warning, Message = "{Finding}")]
    public partial void SecondWriter(string finding);

    [LoggerMessage(
        EventId = 646,
        Level = LogLevel.Warning,
        Message = "this cluster runs at another address than the archive's earlier owner, so it may be a clone, and writes its own timeline. Restores need "
            + "--timeline, and standbys of the archive wait. If it is a clone, give it another {Setting}. If it replaces that owner, run {Command}")]
    public partial void Unconfirmed(string setting, string command);

    [LoggerMessage(
        EventId = 720,
        Level = LogLevel.Warning,
        Message = "cannot delete from the archive, so {Count} objects past the retention remain: {Reason}. Archiving continues, and deletion is retried "
            + "every hour. If the objects are locked, set the retention of {Setting} to more than the lock period")]
    public partial void CannotRemove(int count, string reason, string setting);
}
