using Google.Protobuf;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Store;
using Veche.Store.Reading;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>
/// What one member knows of its cluster's role and lag. The leader hears from the source, and the other members ask the leader. Ages are differences of one
/// member's clock, so the clocks of the sites need not agree.
/// </summary>
internal sealed class StandbyMonitor(KeyValueStore store, ulong clusterId, MemberClock clock)
{
    /// <summary>First byte of another member's question for <see cref="Answer"/>.</summary>
    public const byte CallKind = 92;

    private const long NsPerMs = 1_000_000;

    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _contacted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _hidden = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Freshness _freshness = new();
    private SourceContact? _contact;
    private long? _asOfNs;
    private ulong _generation;
    private StandbyStatus _leaderSays = new();
    private volatile StandbyState? _supersededAt;

    /// <summary>The cluster accepts writes, as far as this member knows.</summary>
    public bool IsPrimary => store.Standby.Role == ClusterRole.Primary && _supersededAt is null;

    /// <summary>Why this member shows no keys; null when it does.</summary>
    public StoreError? WhyNoKeys => _supersededAt is null ? StandbyErrors.OfReads(store.Standby.Role) : StandbyErrors.Fenced;

    /// <summary>What this member, as the leader, last heard of a registration at other addresses. A source that is down cannot be asked.</summary>
    public string? StaleRegistration { get; set; }

    /// <summary>Why this standby has stopped, or this cluster was fenced beside another primary. A watch here would stay silent.</summary>
    public string? WhyStopped => store.Standby switch
    {
        { Role: ClusterRole.Primary } => null,
        { Source.Divergence: { Length: > 0 } divergence } => divergence,
        _ => Volatile.Read(ref _leaderSays) is { IsBroken: true } leader ? leader.Problem : null,
    };

    /// <summary>The leader's <see cref="StandbyDriver.Upstream"/>.</summary>
    public IReadOnlyList<ulong> Upstream { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>Completes at the next change of the role's state, or of the leader. Take it before looking at either.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Completes at the next news from the source.</summary>
    public Task Contacted => Volatile.Read(ref _contacted).Task;

    /// <summary>Completes when watches must end. Take it before looking at <see cref="WhyNoKeys"/> and <see cref="WhyStopped"/>.</summary>
    public Task Hidden => Volatile.Read(ref _hidden).Task;

    /// <summary>Called when the store's standby state or the leader has changed. Returns at once.</summary>
    public void Look()
    {
        StandbyState state = store.Standby;
        if (_supersededAt is { } known && RelatedClusters.HasGivenWay(known, state))
        {
            _supersededAt = null;
        }

        if (Interlocked.Exchange(ref _generation, state.Generation) != state.Generation && Volatile.Read(ref _leaderSays).IsBroken)
        {
            // The operator has decided. The leader's next verdict may take as long as a call to a lost site.
            Record(problem: null, copy: null);
        }

        if (state.Role != ClusterRole.Standby)
        {
            lock (_lock)
            {
                (_freshness, _contact, _asOfNs) = (new Freshness(), null, null);
            }
        }

        if (WhyNoKeys is not null)
        {
            Signal(ref _hidden);
        }

        Signal(ref _changed);
    }

    /// <summary>A standby has been promoted. This member refuses clients from now on, even if its cluster has no quorum to record that.</summary>
    public void Supersede(StandbyState seen)
    {
        _supersededAt = seen;
        Look();
    }

    /// <summary>The leader has heard from the source.</summary>
    public void Record(SourceContact contact)
    {
        lock (_lock)
        {
            _contact = _contact?.AtMs > contact.AtMs ? _contact : contact;
            if (contact.AsOfMs is { } asOfMs)
            {
                _freshness.Confirmed(asOfMs * NsPerMs, contact.Revision);
            }
        }

        // Old contacts are forgotten, so the best moment is noted as it passes.
        AsOfNs();
        Signal(ref _contacted);
    }

    /// <summary>What the leader is doing.</summary>
    public void Record(string? problem, CopyProgress? copy, bool isBroken = false)
    {
        Volatile.Write(ref _leaderSays, new StandbyStatus { Problem = problem ?? string.Empty, Copy = copy, IsBroken = isBroken && problem is not null });
        if (WhyStopped is not null)
        {
            Signal(ref _hidden);
        }
    }

    /// <summary>Takes over the leader's <see cref="Answer"/> to a question that was asked at a moment.</summary>
    public void Record(ReadOnlySpan<byte> answer, long askedMs)
    {
        StandbyStatus status = StandbyStatus.Parser.ParseFrom(answer);
        Record(status.Problem, status.Copy, status.IsBroken);
        Upstream = status.Upstream;
        if (status.Lag is { } lag && status.State?.Generation == store.Standby.Generation)
        {
            Record(new SourceContact(lag.SourceRevision, askedMs - lag.ContactMs, lag.HasAgeMs ? askedMs - lag.AgeMs : null));
        }
    }

    /// <summary>For another member: the last contact. Here the age is that of a state at the source's revision.</summary>
    public ReadOnlyMemory<byte> Answer()
    {
        var status = new StandbyStatus(Volatile.Read(ref _leaderSays)) { State = new StandbyState { Generation = store.Standby.Generation } };
        status.Upstream.AddRange(Upstream);
        lock (_lock)
        {
            status.Lag = _contact is { } contact ? LagOf(contact, contact.Revision, contact.AsOfMs) : null;
        }

        return status.ToByteArray();
    }

    /// <summary>This member has all that the primary had committed by then, but for some revisions; null when that is not known.</summary>
    public long? AsOfNs(long maxRevisionsBehind = 0)
    {
        lock (_lock)
        {
            long revision = store.CurrentRevision;
            _asOfNs = Later(_asOfNs, _freshness.AsOfNs(revision));
            return maxRevisionsBehind == 0 ? _asOfNs : Later(_asOfNs, _freshness.AsOfNs(revision, maxRevisionsBehind));
        }
    }

    /// <summary>Without I/O.</summary>
    public StandbyStatus Status()
    {
        long? asOfNs = AsOfNs();
        StandbyState state = store.Standby;
        var status = new StandbyStatus { ClusterId = clusterId, State = state, Revision = store.CurrentRevision };
        if (_supersededAt is not null && state.Role == ClusterRole.Primary)
        {
            // This member refuses clients already.
            status.State = new StandbyState(state) { Role = ClusterRole.Fenced };
        }

        if (state.Source is not null || state.Standbys.Count > 0)
        {
            StandbyStatus leader = Volatile.Read(ref _leaderSays);
            status.Problem = _supersededAt is null ? WhyStopped ?? leader.Problem : "a standby has been promoted; this cluster gives way once it has a leader";
            status.IsBroken = leader.IsBroken || WhyStopped is not null;
            status.Copy = state.NeedsCopy || state.Role == ClusterRole.Copying ? leader.Copy : null;
        }

        lock (_lock)
        {
            status.Lag = _contact is { } contact && state is { Role: ClusterRole.Standby, Source: not null } ? LagOf(contact, status.Revision, asOfNs / NsPerMs) : null;
        }

        return status;
    }

    private Lag LagOf(SourceContact contact, long revision, long? asOfMs)
    {
        long nowMs = clock.NowMs;
        var lag = new Lag { SourceRevision = contact.Revision, Revisions = Math.Max(0, contact.Revision - revision), ContactMs = nowMs - contact.AtMs };
        if (asOfMs is { } known)
        {
            // Rounded up: an age must never look smaller than it is.
            lag.AgeMs = nowMs - known + 1;
        }

        return lag;
    }

    private static long? Later(long? left, long? right) => left is null || right > left ? right : left;

    private static void Signal(ref TaskCompletionSource signal) =>
        Interlocked.Exchange(ref signal, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
