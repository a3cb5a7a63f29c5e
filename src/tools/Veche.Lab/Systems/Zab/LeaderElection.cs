namespace Veche.Lab.Systems.Zab;

/// <summary>Fast leader election: everybody tells everybody its vote, and changes to a better one that it hears of.</summary>
internal sealed class LeaderElection(int self, int quorum)
{
    private readonly SortedDictionary<int, Vote> _votes = [];
    private readonly SortedDictionary<int, Vote> _settled = [];

    public long Round { get; private set; }

    public Vote Vote { get; private set; }

    /// <summary>Z1. Begins a round with this server's own vote.</summary>
    public void Begin(long epoch, int end)
    {
        Round++;
        Restart(epoch, end);
    }

    /// <summary>Z1. Takes another's vote.</summary>
    /// <returns>True when this server's own vote or round has changed and is to be told.</returns>
    public bool Take(int from, Notification notification, long epoch, int end)
    {
        if (!notification.IsLooking)
        {
            _settled[from] = notification.Vote;
            return false;
        }

        if (notification.Round < Round)
        {
            return false;
        }

        bool isChanged = notification.Round > Round;
        if (isChanged)
        {
            Round = notification.Round;
            Restart(epoch, end);
        }

        if (notification.Vote.CompareTo(Vote) > 0)
        {
            (Vote, isChanged) = (notification.Vote, true);
            _votes[self] = Vote;
        }

        _votes[from] = notification.Vote;
        return isChanged;
    }

    /// <summary>Z2. A quorum votes as this server does.</summary>
    public bool IsDecided => _votes.Values.Count(vote => vote == Vote) >= quorum;

    /// <summary>Z3. The leader that a quorum has already, with or without this server, and that says itself that it leads; -1 for none.</summary>
    public int Settled(bool countsSelf) => _settled.Values.GroupBy(static vote => vote.Server)
        .Where(group => group.Count() + (countsSelf ? 1 : 0) >= quorum && _settled.TryGetValue(group.Key, out Vote own) && own.Server == group.Key)
        .Select(static group => group.Key)
        .FirstOrDefault(-1);

    private void Restart(long epoch, int end)
    {
        _votes.Clear();
        _settled.Clear();
        Vote = new Vote(epoch, end, self);
        _votes[self] = Vote;
    }
}
