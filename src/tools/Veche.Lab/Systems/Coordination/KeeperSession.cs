namespace Veche.Lab.Systems.Coordination;

/// <summary>A process's session with the coordination service, and what it knows of the keys.</summary>
/// <param name="id">Unique in the run.</param>
/// <param name="timeToLiveMs">So long after the last sign of life the session ends.</param>
/// <param name="send">Sends to the service.</param>
internal sealed class KeeperSession(long id, long timeToLiveMs, Action<Message> send)
{
    private readonly Dictionary<string, (string Value, long Revision)> _view = new(StringComparer.Ordinal);
    private readonly SortedDictionary<long, (Commit Commit, Action<bool> Then)> _pending = [];
    private long _seen;
    private long _lastCommit;

    /// <summary>When the service has answered last.</summary>
    public long HeardNs { get; private set; }

    /// <summary>True once the first answer has come.</summary>
    public bool HasView { get; private set; }

    public string? this[string key] => _view.TryGetValue(key, out (string Value, long) known) ? known.Value : null;

    /// <summary>The revision at which a key was written last; 0 when it is not there.</summary>
    public long RevisionOf(string key) => _view.TryGetValue(key, out (string, long Revision) known) ? known.Revision : 0;

    /// <summary>Says that it lives, and asks again for what was not answered.</summary>
    public void KeepAlive()
    {
        send(new KeepAlive(id, timeToLiveMs, _seen));
        foreach ((Commit commit, _) in _pending.Values.ToArray())
        {
            send(commit);
        }
    }

    /// <summary>Changes keys, if the conditions hold.</summary>
    public void Commit(IReadOnlyList<Condition> conditions, IReadOnlyList<Change> changes, Action<bool> then)
    {
        // Ids of a session follow it, so that none is used twice.
        var commit = new Commit((id * 1_000_000) + ++_lastCommit, id, conditions, changes);
        _pending.Add(commit.Id, (commit, then));
        send(commit);
    }

    /// <summary>Takes a message of the service.</summary>
    /// <returns>What has changed; null when the message was for somebody else.</returns>
    public IReadOnlyList<Happened>? Take(Message message, long nowNs)
    {
        switch (message)
        {
            case Committed committed:
                HeardNs = nowNs;
                if (_pending.Remove(committed.Id, out (Commit, Action<bool> Then) pending))
                {
                    pending.Then(committed.Succeeded);
                }

                return [];
            case News news:
                HeardNs = nowNs;
                HasView |= news.IsAnswer;
                List<Happened> changes = [];
                foreach (Happened change in news.Changes.Where(change => change.Revision > _seen))
                {
                    if (change.Revision != _seen + 1)
                    {
                        // Something between was lost; the next sign of life asks for it.
                        break;
                    }

                    Learn(change);
                    changes.Add(change);
                }

                return changes;
            default:
                return null;
        }
    }

    private void Learn(Happened change)
    {
        _seen = change.Revision;
        if (change.Value is null)
        {
            _view.Remove(change.Key);
        }
        else
        {
            _view[change.Key] = (change.Value, change.Revision);
        }
    }
}
