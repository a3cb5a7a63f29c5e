namespace Veche.Raft;

/// <summary>
/// A member that starts from a copy of its files may lack entries that it has acknowledged since the copy was made. With a member that never had them, it
/// could elect a leader that lacks committed entries. So it supports only a candidate whose log is known to be as up to date as every voter's, until it
/// follows a leader. If all members were copied, they elect one as soon as all run.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>True while this member's own log proves nothing about what is committed.</summary>
    internal bool IsCopy => _own.OtherLogs is not null;

    /// <summary>A witness never campaigns, so its log stays unknown.</summary>
    private bool MaySupport(LogPosition last) => _own.OtherLogs is not { } logs || Configuration.AllMembers.All(member =>
        member == Id || !Configuration.IsVoter(member) || Configuration.IsWitness(member) || (logs.TryGetValue(member, out LogPosition bound) && bound.CompareTo(last) <= 0));

    /// <summary>A voter has shown that its log ends no later than this.</summary>
    private void NoteLog(MemberId voter, LogPosition bound) => _own.OtherLogs = _own.OtherLogs?.SetItem(voter, bound);

    /// <summary>
    /// All that earlier leaders have committed comes before the present one's first entry. If this member has forgotten what it acknowledged to the present
    /// one, that leader tells it so.
    /// </summary>
    private void EndCopy()
    {
        if (IsCopy && !Leader.IsNone && _trail.TryTermAt(PersistedIndex, out long term) && term == Term)
        {
            _own.OtherLogs = null;
        }
    }
}
