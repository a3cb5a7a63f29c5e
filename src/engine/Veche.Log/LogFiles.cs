namespace Veche.Log;

/// <summary>
/// How the name of each file in a log's directory begins. That directory may hold an application's files too, which must not be moved with a member's.
/// The simulator fails when a member writes a file that is not listed.
/// </summary>
internal static class LogFiles
{
    public const string Segment = "wal-";
    public const string Snapshot = "snap-";
    public const string Damaged = "damaged-";
    public const string Forced = "forced-";
    public const string ForceCleared = "force-cleared-";
    public const string Applied = "applied-";
    public const string Repair = "repair";
    public const string Restoring = "restoring";
    public const string Restored = "restored";
    public const string Peers = "peers";
    public const string CommitHint = "commit-hint";
    public const string TermAndVote = "term-and-vote";
    public const string Incarnation = "incarnation";
    public const string StateDiffers = "state-differs";
    public const string Lineage = "lineage";
    public const string DataLocation = "data-location";
    public const string Birth = "birth";
    public const string Superseded = "superseded";

    private static readonly string[] All =
    [
        Segment, Snapshot, Damaged, Forced, ForceCleared, Applied, Repair, Restoring,
        Restored, Peers, CommitHint, TermAndVote, Incarnation, StateDiffers, Lineage, Superseded, Birth, DataLocation,
    ];

    public static bool Includes(string name) => Array.Exists(All, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
