using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Coordination;

/// <summary>
/// A coordination service as its clients see it: keys with revisions, several changes at once or none, sessions that end, keys that go with them, and
/// news of every change. One process stands for the whole service; it can be cut off, stopped and restarted like any other.
/// </summary>
internal sealed class Keeper : Node
{
    private const int Look = 0;
    private const long LookMs = 100;

    private readonly Dictionary<string, (string Value, long Revision, long Session)> _keys = new(StringComparer.Ordinal);
    private readonly List<Happened> _history = [];
    private readonly Dictionary<long, bool> _results = [];
    private readonly SortedDictionary<long, (int Client, long TimeToLiveMs, long HeardNs)> _sessions = [];
    private long _revision;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        foreach (object record in kept)
        {
            if (record is Commit commit)
            {
                _results[commit.Id] = Redo(commit);
            }
            else if (record is Opened opened)
            {
                // Whoever had a session has its whole time to be heard again.
                _sessions[opened.Session] = (opened.Client, opened.TimeToLiveMs, NowNs);
            }
        }

        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case KeepAlive alive:
                if (!_sessions.ContainsKey(alive.Session))
                {
                    Write(new Opened(alive.Session, from, alive.TimeToLiveMs));
                }

                _sessions[alive.Session] = (from, alive.TimeToLiveMs, NowNs);
                Send(from, new News([.. _history.Skip((int)alive.Seen)], IsAnswer: true));
                break;
            case Commit commit:
                OnCommit(from, commit);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        foreach (long session in _sessions
            .Where(session => NowNs - session.Value.HeardNs > session.Value.TimeToLiveMs * Millisecond)
            .Select(static session => session.Key)
            .ToArray())
        {
            _sessions.Remove(session);
            Change[] gone = [.. _keys.Where(key => key.Value.Session == session).Select(static key => new Change(key.Key, null))];
            if (gone.Length > 0)
            {
                Tell($"a session has ended: {string.Join(", ", gone.Select(static change => change.Key))} goes with it");
                Do(new Commit(-session, session, [], gone), static _ => { });
            }
        }

        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));

    private void OnCommit(int from, Commit commit)
    {
        if (_results.TryGetValue(commit.Id, out bool before))
        {
            Sync(() => Send(from, new Committed(commit.Id, before)));
        }
        else
        {
            Do(commit, succeeded => Send(from, new Committed(commit.Id, succeeded)));
        }
    }

    private void Do(Commit commit, Action<bool> then)
    {
        int known = _history.Count;
        bool succeeded = _results[commit.Id] = Redo(commit);
        Happened[] changes = [.. _history.Skip(known)];
        Sync(commit, () =>
        {
            foreach (int client in _sessions.Values.Select(static session => session.Client).Distinct())
            {
                if (changes.Length > 0)
                {
                    Send(client, new News(changes, IsAnswer: false));
                }
            }

            then(succeeded);
        });
    }

    private bool Redo(Commit commit)
    {
        if (!commit.If.All(condition => (_keys.TryGetValue(condition.Key, out (string, long Revision, long) key) ? key.Revision : 0) == condition.Revision))
        {
            return false;
        }

        foreach (Change change in commit.Then)
        {
            _history.Add(new Happened(++_revision, change.Key, change.Value));
            if (change.Value is null)
            {
                _keys.Remove(change.Key);
            }
            else
            {
                _keys[change.Key] = (change.Value, _revision, change.IsOfSession ? commit.Session : 0);
            }
        }

        return true;
    }

    /// <summary>A record of the journal: a session began.</summary>
    private sealed record Opened(long Session, int Client, long TimeToLiveMs);
}
