using System.Globalization;
using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Mongo;

/// <summary>Rules M13 to M16: which member answers a client, and when.</summary>
internal sealed partial class MongoMember
{
    /// <summary>Writes and linearizable reads that wait for replication: for so many members, or with 0 for the commit point.</summary>
    private readonly List<(int Index, int Members, bool IsJournaled, Request Request, long UntilNs)> _waiting = [];

    /// <summary>Reads of sessions that have seen more than this member.</summary>
    private readonly List<Request> _ahead = [];

    /// <summary>The read preference. Writes and linearizable reads are the primary's alone.</summary>
    private bool Serves(Request request)
    {
        bool isPrimary = _role == Role.Primary;
        bool needsPrimary = request.IsWrite || request.Settings[MongoSystem.ReadConcern] == "linearizable";
        return !set.IsArbiter(Self) && (needsPrimary ? "primary" : request.Settings[MongoSystem.ReadPreference]) switch
        {
            "primary" => isPrimary,
            "primaryPreferred" => isPrimary || !HearsPrimary,
            "secondary" => !isPrimary,
            "secondaryPreferred" => !isPrimary || !_statuses.Any(member => !set.IsArbiter(member.Key) && IsRecent(member.Value.AtNs)),
            _ => true,
        };
    }

    /// <summary>M1 and M13.</summary>
    private void OnWrite(Request request)
    {
        if (!_latest.Fits(request))
        {
            Answer(request, Clients.Answer.Differs);
            return;
        }

        string concern = request.Settings[MongoSystem.WriteConcern] is var given && given == "implicit" ? set.ImplicitWriteConcern : given;
        int members = concern == "majority" ? 0 : Math.Max(1, int.Parse(concern, CultureInfo.InvariantCulture));
        Add([new LogRecord(_term, request.Key, request.Value)]);
        if (members > set.DataBearing.Count)
        {
            // The write stands; only its concern has failed.
            FailConcern(request, End, "UnsatisfiableWriteConcern");
            return;
        }

        Await(request, members, request.Settings[MongoSystem.Journal]);
    }

    /// <summary>M14 to M16.</summary>
    private void OnRead(Request request)
    {
        string concern = request.Settings[MongoSystem.ReadConcern];
        OpTime shown = concern == "local" ? Last : _committed;
        if (concern == "linearizable")
        {
            Add([LogRecord.Nothing(_term)]);
            Await(request, members: 0, isJournaled: false);
        }
        else if (request.Settings[MongoSystem.CausalConsistency] && request.Since.CompareTo((shown.Term, shown.Index)) > 0)
        {
            _ahead.Add(request);
        }
        else
        {
            Answer(request, (concern == "local" ? _latest : State).Read(request) with { At = (shown.Term, shown.Index) });
        }
    }

    private void Await(Request request, int members, bool isJournaled)
    {
        long timeoutMs = request.IsWrite && members != 1 ? request.Settings[MongoSystem.WriteTimeout] : 0;
        _waiting.Add((End, members, isJournaled, request, timeoutMs > 0 ? NowNs + (timeoutMs * Millisecond) : long.MaxValue));
        ReportPosition();
        if (isJournaled || (members == 0 && settings[MongoSystem.Journaled]))
        {
            FlushIfBehind();
        }
    }

    /// <summary>M13 and M15.</summary>
    private void AnswerWaiting() => _waiting.RemoveAll(waiting =>
    {
        (int index, int members, bool isJournaled, Request request, _) = waiting;
        bool isMet = members > 0
            ? ReplicatedTo(members, set.DataBearing, isJournaled) >= index
            : _committed.Index >= index && (!isJournaled || ReplicatedTo(set.WriteMajority, set.VotersWithData, isJournaled: true) >= index);
        if (isMet)
        {
            Answer(request, (request.IsWrite ? Clients.Answer.Done : State.Read(request)) with { At = (_term, index) });
        }

        return isMet;
    });

    /// <summary>M13: wtimeout ends the wait, and the write stands.</summary>
    private void TimeOutWaiting()
    {
        _waiting.FindAll(waiting => waiting.UntilNs <= NowNs).ForEach(waiting => FailConcern(waiting.Request, waiting.Index, "wtimeout"));
        _waiting.RemoveAll(waiting => waiting.UntilNs <= NowNs);
    }

    /// <summary>M9: the next primary may or may not have these writes.</summary>
    private void AbandonWaiting()
    {
        _waiting.ForEach(waiting => FailConcern(waiting.Request, waiting.Index, "the primary stepped down"));
        _waiting.Clear();
    }

    /// <summary>M16: the error carries the entry's OpTime.</summary>
    private void FailConcern(Request request, int index, string reason) =>
        Answer(request, Clients.Answer.Unknown(reason) with { At = (EpochBefore(index), index) });

    /// <summary>M16.</summary>
    private void RetryWaitingReads()
    {
        Request[] waited = [.. _ahead];
        _ahead.Clear();
        Array.ForEach(waited, OnRead);
    }
}
