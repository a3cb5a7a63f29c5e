using System.Numerics;
using Veche.Raft;

namespace Veche.Replica.Health;

/// <summary>The last <see cref="HealthReport"/> of each other member, and the round trip to it.</summary>
internal sealed class PeerTable(MemberId self, long timeoutNs, long startedNs)
{
    private readonly SortedDictionary<MemberId, Peer> _peers = [];

    public long ReportIntervalNs => timeoutNs / 4;

    /// <summary>A longer round trip is a stall.</summary>
    public long StallNs => timeoutNs / 2;

    /// <summary>It may have restarted.</summary>
    public void Connected(MemberId member, long nowNs) => _peers[member] = new Peer { HeardNs = nowNs, AnsweredNs = nowNs };

    public void Hear(MemberId member, HealthReport report, long nowNs)
    {
        if (!_peers.ContainsKey(member))
        {
            Connected(member, nowNs);
        }

        Peer peer = _peers[member];
        bool isAnswer = report.EchoNs != peer.Report?.EchoNs && report.EchoNs > startedNs && report.EchoNs <= nowNs;
        (peer.Report, peer.HeardNs) = (report, nowNs);
        if (isAnswer)
        {
            peer.EarlierNs = (peer.RoundTripNs, peer.EarlierNs.Last);
            (peer.RoundTripNs, peer.AnsweredNs) = (Math.Max(0, nowNs - report.EchoNs - report.HeldNs), nowNs);
            peer.BestRoundTripNs = Math.Min(peer.BestRoundTripNs ?? long.MaxValue, peer.RoundTripNs);
        }
    }

    /// <summary>This process did not run for so long. That silence is not the others' fault.</summary>
    public void Excuse(long pauseNs, long nowNs)
    {
        foreach (Peer peer in _peers.Values)
        {
            peer.AnsweredNs = Math.Min(nowNs, peer.AnsweredNs + pauseNs);
        }
    }

    public HealthReport WithEcho(HealthReport own, MemberId to) =>
        _peers.GetValueOrDefault(to) is { Report: { } last } peer ? own with { EchoNs = last.SentNs, HeldNs = own.SentNs - peer.HeardNs } : own;

    /// <summary>Null when there is no recent one.</summary>
    public HealthReport? ReportOf(MemberId member, long nowNs) =>
        _peers.TryGetValue(member, out Peer? peer) && nowNs - Math.Max(peer.HeardNs, peer.AnsweredNs) < timeoutNs * 3 / 2 ? peer.Report : null;

    public HealthReport? LastReportOf(MemberId member) => _peers.GetValueOrDefault(member)?.Report;

    /// <summary>Messages pass both ways, however slowly.</summary>
    public bool Reaches(MemberId member, long nowNs) => SilenceNs(member, nowNs) < timeoutNs;

    /// <summary>The last one, or what a missing answer has taken so far. Both sides may have waited an interval for their next report.</summary>
    public long RoundTripNs(MemberId member, long nowNs) =>
        (_peers.GetValueOrDefault(member)?.RoundTripNs ?? 0) + Math.Max(0, SilenceNs(member, nowNs) - (2 * ReportIntervalNs));

    /// <summary>The longest of the last three. Packet loss delays only some.</summary>
    public long WorstRoundTripNs(MemberId member, long nowNs)
    {
        (long lastNs, long beforeLastNs) = _peers.GetValueOrDefault(member)?.EarlierNs ?? default;
        return Math.Max(RoundTripNs(member, nowNs), Math.Max(lastNs, beforeLastNs));
    }

    public long BestRoundTripNs(MemberId member) => _peers.GetValueOrDefault(member)?.BestRoundTripNs ?? 0;

    /// <summary>Notes which links are slower than at their best by half a retransmission or more, and which stall. Called once for each report.</summary>
    public void SampleDelays(long nowNs)
    {
        foreach ((MemberId member, Peer peer) in _peers)
        {
            peer.Delays = (peer.Delays << 1) | (RoundTripNs(member, nowNs) - peer.BestRoundTripNs > timeoutNs / 10 ? 1UL : 0);
            peer.StalledNs = RoundTripNs(member, nowNs) > StallNs ? nowNs : peer.StalledNs;
        }
    }

    public int DelaysOf(MemberId member) => BitOperations.PopCount(_peers.GetValueOrDefault(member)?.Delays ?? 0);

    public bool HasStalled(MemberId member, long sinceNs) => _peers.GetValueOrDefault(member)?.StalledNs > sinceNs;

    private long SilenceNs(MemberId member, long nowNs) => _peers.GetValueOrDefault(member) switch
    {
        _ when member == self => 0,
        null => nowNs - startedNs + timeoutNs,
        { } peer => nowNs - peer.AnsweredNs,
    };

    private sealed class Peer
    {
        public HealthReport? Report { get; set; }

        public long HeardNs { get; set; }

        /// <summary>When it last echoed a new report.</summary>
        public long AnsweredNs { get; set; }

        public long RoundTripNs { get; set; }

        /// <summary>The two round trips before that.</summary>
        public (long Last, long BeforeLast) EarlierNs { get; set; }

        public long? BestRoundTripNs { get; set; }

        /// <summary>One bit for each sample.</summary>
        public ulong Delays { get; set; }

        /// <summary>When a sample last showed a stall.</summary>
        public long? StalledNs { get; set; }
    }
}
