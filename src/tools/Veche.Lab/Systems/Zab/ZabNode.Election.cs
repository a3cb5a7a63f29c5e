using Veche.Lab.Clients;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Zab;

/// <summary>Rules Z1 to Z3: finding a leader.</summary>
internal sealed partial class ZabNode
{
    /// <summary>Z15.</summary>
    private bool Abstains => _currentEpoch == 0 && !settings[ZabSystem.AutoCreate] && HasLostDisk;

    /// <summary>Z1. Whatever this server was, it votes for itself in a new round.</summary>
    private void Look(string why)
    {
        foreach (Request request in _requests.Values)
        {
            Answer(request, Clients.Answer.Unknown("the connection was lost"));
        }

        _requests.Clear();
        _reads.Clear();
        _origins.Clear();
        _learners.Clear();
        _ownAcked = 0;
        (_phase, _leader) = (Phase.Looking, -1);
        _election.Begin(_currentEpoch, End);
        Show(TraceRole.Candidate, _currentEpoch, -1, End, _committed);
        if (_currentEpoch > 0)
        {
            Tell($"looks for a leader: {why}");
        }

        Notify();
        SetTimer(Decide, FinalizeWaitMs);
        SetTimer(TellAgain, FinalizeWaitMs * 2);
    }

    /// <summary>No server counts a vote of round 0, but each answers it.</summary>
    private void Notify() => Send(servers, new Notification(Abstains ? 0 : _election.Round, _election.Vote, IsLooking: true));

    /// <summary>Z1 to Z3.</summary>
    private void OnNotification(int from, Notification notification)
    {
        if (Abstains && notification.IsLooking)
        {
            return;
        }

        if (_phase != Phase.Looking)
        {
            if (notification.IsLooking)
            {
                Send(from, new Notification(_election.Round, new Vote(_currentEpoch, End, _leader), IsLooking: false));
            }

            return;
        }

        bool wasDecided = _election.IsDecided;
        bool isChanged = _election.Take(from, notification, _currentEpoch, End);
        if (isChanged)
        {
            Notify();
        }
        else if (notification.IsLooking && notification.Round < _election.Round)
        {
            Send(from, new Notification(_election.Round, _election.Vote, IsLooking: true));
        }

        if (_election.Settled(countsSelf: !Abstains) is >= 0 and int leader)
        {
            Follow(leader);
        }
        else if (isChanged || !wasDecided)
        {
            // Z2: only a better vote prolongs the wait. The repeated votes of four others may leave no gap of 200 ms.
            SetTimer(Decide, FinalizeWaitMs);
        }
    }

    /// <summary>Z2: the election is over, and Z4 begins. A single server is its own quorum.</summary>
    private void Follow(int leader)
    {
        (_leader, _phase, _phaseNs, _epoch) = (leader, Phase.Discovering, NowNs, 0);
        if (!Leads)
        {
            Send(_leader, new FollowerInfo(_acceptedEpoch));
        }
        else if (Quorum == 1)
        {
            _epoch = ++_acceptedEpoch;
            Serve();
        }
    }
}
