using Microsoft.Extensions.Logging;

namespace Veche.Hosting;

/// <summary>The comparison of states.</summary>
internal sealed partial class HostLog
{
    [LoggerMessage(
        EventId = 766,
        Level = LogLevel.Error,
        Message = "{Reason}. If its files are damaged, check the disk. Otherwise look for a handler that is not deterministic, or that was changed without a new CodeVersion")]
    public partial void StateDiffers(string reason);

    [LoggerMessage(EventId = 767, Level = LogLevel.Warning, Message = "the state was replaced at index {Index}, and agrees with the majority; serving again")]
    public partial void StateRepaired(long index);

    [LoggerMessage(
        EventId = 768,
        Level = LogLevel.Critical,
        Message = "{Reason}. No member can be repaired: fix the state machine, and recover the cluster from one member or a backup. "
            + "If equal states can be saved as different bytes, change StateComparison")]
    public partial void NoMajority(string reason);

    [LoggerMessage(EventId = 769, Level = LogLevel.Warning, Message = "the state could not be compared with the other members': {Reason}")]
    public partial void StateNotCompared(string reason);

    [LoggerMessage(EventId = 779, Level = LogLevel.Warning, Message = "results could not be recorded, so the next start cannot verify their replay: {Reason}")]
    public partial void ResultsNotRecorded(string reason);

    [LoggerMessage(EventId = 776, Level = LogLevel.Error, Message = "this member applies no more entries: {Entry}")]
    public partial void EntryIsStuck(Exception? thrown, StuckEntry entry);

    [LoggerMessage(EventId = 775, Level = LogLevel.Warning, Message = "entry {Index} throws here, and another member has applied it; taking that member's state")]
    public partial void TakesState(Exception? thrown, long index);

    [LoggerMessage(EventId = 777, Level = LogLevel.Warning, Message = "entry {Index} is skipped at all members, because its handler threw {Thrown}")]
    public partial void EntrySkipped(long index, string thrown);

    [LoggerMessage(EventId = 778, Level = LogLevel.Warning, Message = "no other member gave its record of results, so this new member's code is not verified")]
    public partial void NewcomerNotVerified();
}
