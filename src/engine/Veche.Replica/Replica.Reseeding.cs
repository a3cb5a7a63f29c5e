using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A state that is damaged, or not the one that the others have, is replaced by another member's. The log is sound and stays: what is in it is acknowledged and
/// voted with as ever. The new state stands at a committed index; it is taken once the log durably holds that index, and what follows is applied from the log.
/// </summary>
internal sealed partial class Replica
{
    /// <summary>The term that a state which was asked for travels with: no leader's, so that it is never taken for a snapshot that replaces a log.</summary>
    public const long ReseedTerm = 0;

    private const int LongestAskTimeouts = 32;

    private MemberId _lastAsked;
    private long _askNs;
    private int _askTimeouts;

    private void Distrust(bool isReplaced, ReplicaOutput output)
    {
        _state.Distrust(isReplaced);
        if (!isReplaced)
        {
            _askTimeouts = 1;
            _askNs = _nowNs;
        }

        Advance(new RaftInput.StateTrusted(false), output);
    }

    private void TrustAgain(ReplicaOutput output)
    {
        if (_state.TrustAgain())
        {
            Advance(new RaftInput.StateTrusted(true), output);
        }
    }

    private long ReseedDeadline() => _state.NeedsState ? _askNs : long.MaxValue;

    /// <summary>Asks one member after another, each time with more patience: a large state takes its time.</summary>
    private void AskForState(ReplicaOutput output)
    {
        if (!_state.NeedsState || _nowNs < _askNs)
        {
            return;
        }

        _askNs = _nowNs + (_askTimeouts * _options.Raft.ElectionTimeoutMs * 1_000_000L);
        MemberId next = MemberId.None;
        MemberId first = MemberId.None;
        foreach (MemberId member in _core.Configuration.AllMembers.Order())
        {
            if (member != Id && !_core.Configuration.IsWitness(member))
            {
                first = first.IsNone ? member : first;
                next = next.IsNone && member.CompareTo(_lastAsked) > 0 ? member : next;
            }
        }

        _lastAsked = next.IsNone ? first : next;
        if (next.IsNone)
        {
            _askTimeouts = Math.Min(2 * _askTimeouts, LongestAskTimeouts);
        }

        if (!_lastAsked.IsNone)
        {
            output.Sends.Add(PeerMessage.Of(Id, _lastAsked, new StateWanted(_core.FirstIndex - 1)));
        }
    }

    /// <summary>Only who trusts its own state gives it away, and only to a member.</summary>
    private void OnStateWanted(MemberId from, StateWanted wanted, ReplicaOutput output)
    {
        // A witness's state is whole only for a witness. A state before the first entry is no snapshot, and its receiver would refuse it.
        if (Trust == StateTrust.Trusted && !_options.Raft.IsWitness && !_state.IsInstalling && _state.Applied.Index >= Math.Max(1, wanted.AtLeast)
            && _core.Configuration.Contains(from) && !_snapshots.InFlight.ContainsKey(from))
        {
            output.SnapshotSends.Add(new SnapshotSend(from, ReseedTerm, ForWitness: false));
        }
    }

    /// <summary>
    /// The state stands where it was applied elsewhere, so its index is committed. Once this log durably holds that index in that term, both are the same
    /// history (Raft §5.3, log matching), and the entries after it lead on from the new state. Until then it waits for them.
    /// </summary>
    private void InstallReseed(ReplicaOutput output)
    {
        if (_state.Received is not { } point || _state.IsInstalling)
        {
            return;
        }

        long index = point.Position.Index;
        if (index < _core.FirstIndex - 1 || (index <= _core.LastPosition.Index && index <= _core.CommitIndex && _core.TermAt(index) != point.Position.Term))
        {
            // The log has gone on without it. Ask again.
            _state.DropReceived();
            _askNs = _nowNs;
        }
        else if (index <= Math.Min(_core.CommitIndex, _core.PersistedIndex))
        {
            output.Install = _state.BeginInstall(point);
        }
    }
}
