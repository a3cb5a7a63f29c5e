using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Hosting.Peers;
using Veche.Replica;
using Veche.Server.Accounts;
using Veche.Server.Admission;
using Veche.Server.Archiving;
using Veche.Server.Audit;
using Veche.Server.Auth;
using Veche.Server.Canaries;
using Veche.Server.Dashboard;
using Veche.Server.Http;
using Veche.Server.Integrity;
using Veche.Server.Leases;
using Veche.Server.Limits;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Reads;
using Veche.Server.Standby;
using Veche.Server.Standby.Archive;
using Veche.Server.Tls;
using Veche.Server.Upkeep;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Watching;

namespace Veche.Server.Start;

/// <summary>
/// The order in which the parts of a member start over its open store: what keeps the log elsewhere, the replica, the sockets for clients, then what works
/// beside them. Read <see cref="RunAsync()"/> first.
/// </summary>
internal sealed class PartsStart
{
    private readonly ServerOptions _options;
    private readonly ClusterIdentity _identity;
    private readonly KeyValueStore _store;
    private readonly ServerLog _log;
    private readonly ILoggerFactory _loggers;
    private readonly StartedParts _parts = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly MemberContext _member;
    private readonly StateGuard _guard;
    private readonly MemberDirectory _directory;
    private readonly ClusterVersion _versions;
    private readonly StoreCollector _collector;
    private readonly LeaseKeeper _leases;
    private readonly MembershipChanges _changes;
    private readonly MembershipFollower _follower;
    private readonly MemberObserver _observer;
    private readonly ReclaimWaiters _reclaims;
    private readonly StateWaiters _waiters;
    private readonly ClusterAccounts _accounts;
    private readonly WriteMetrics _writes = new();

    private PartsStart(ServerOptions options, MemoryBudget budget, ClusterIdentity identity, KeyValueStore store, ServerLog log, ILoggerFactory loggers)
    {
        _options = options;
        _identity = identity;
        _store = store;
        _log = log;
        _loggers = loggers;
        var lessor = new Lessor();
        _guard = new StateGuard(options, identity, store, log, _stop);
        var watches = new WatchHub(store) { Memory = new EventMemory(budget[Share.Events]) };
        _member = new MemberContext(options, budget, identity, store, watches, lessor, _guard)
        {
            Certificates = new MemberCertificates(options, log.CertificatesNotUsed),
        };
        _directory = new MemberDirectory(_member);
        _versions = new ClusterVersion(_member, _directory, _log);
        _leases = new LeaseKeeper(_member);
        _changes = new MembershipChanges(_member, _directory);
        _follower = new MembershipFollower(_member, _directory);
        _observer = new MemberObserver(lessor, _guard, _member.Standby, options.Clock, options.ElectionTimeoutMs);
        _reclaims = new ReclaimWaiters(store);
        _waiters = new StateWaiters(store);
        _accounts = new ClusterAccounts(_member, _directory);
        _collector = new StoreCollector(store, log);
    }

    /// <summary>Starts everything; when something does not start, what has started is stopped again. The store stays open.</summary>
    /// <exception cref="ServerStartException">A part cannot start; the message says why and what to do.</exception>
    public static Task<StartedMember> RunAsync(
        ServerOptions options, MemoryBudget budget, ClusterIdentity identity, KeyValueStore store, ServerLog log, ILoggerFactory loggers) =>
        new PartsStart(options, budget, identity, store, log, loggers).RunAsync();

    private async Task<StartedMember> RunAsync()
    {
        // They are opened before the replica, whose log must keep what they lack, and read that log until they are stopped.
        var readers = new StartedParts();
        try
        {
            _parts.Add(new CertificateWarnings(_member.Certificates, _loggers.CreateLogger("veche"), TimeProvider.System)).Start();
            ListenToStore();
            StartDefragmentation.Run(_options, _store, _log);
            AuditWriter? audit = readers.AddIfAny(AuditWriter.Of(_member, _log));
            ArchiveWriter? archive = readers.AddIfAny(ArchivedServer.CreateWriter(_member, _loggers));
            var auth = new AuthSetup(_member);
            var admission = new WriteAdmission(_options.WriteDelayBoundMs);
            var samples = new MemberSamples(_member, archive, admission, _writes);
            var reports = new OtherReports(_member, samples);

            ReplicaHost host = _parts.Add(StartHost(reports));
            _parts.Add(readers);
            _member.LogReaders.Start(host);
            audit?.Start(host);
            auth.Begin(host.Status.LastPosition);
            _member.Host = host;
            _member.Metrics = host.Metrics;
            _guard.Begin(host);
            DistrustIfDue(host);
            _follower.Begin(host, _stop.Token);
            await Replay.WaitAsync(host).ConfigureAwait(false);

            var confirmation = new ReadConfirmation(host, _member.Meters, _member.Clock.Time);
            var proposals = new Proposals(_member, new WriteGate(_member, _writes, _directory), admission, confirmation);
            var canaries = new CanaryWriter(_member, _log, TimeProvider.System, proposals, confirmation);
            var metrics = new ServerMetrics(_member, _versions, samples, admission, _writes, canaries, audit, archive);
            IServiceCollection parts = PartsForClients(auth, confirmation, admission, proposals, reports);
            StandbyRunner standby = AddStandby(parts, host, proposals);
            await standby.AskStandbysAsync().ConfigureAwait(false);
            Publication publication = new(_member, host, _log, _stop.Token, _versions);
            _member.RevisionsSkipped = publication.RevisionsSkipped;
            WebApplication web = _parts.Add(await StartWebAsync(parts, metrics).ConfigureAwait(false));
            _parts.Add(standby).Start();
            _parts.Add(_changes).Start();
            _parts.Add(_leases).Start();
            _parts.Add(_guard).Start();
            archive?.Start(new ArchivedServer(_member, host, reports, archive));
            _parts.Add(new AutoCompactor(_member, _log, proposals)).Start();
            _parts.Add(new StoreFlusher(_store, _log, host, _options.DataDirectory, DataDirectory.MinFreeBytesApart(_options))).Start();
            _parts.Add(_collector).Start(host.ReleaseBallast);
            _parts.Add(new RoundTrips(_member, samples, _versions)).Start();
            _parts.Add(publication).Start();
            _parts.Add(canaries).Start();
            return new StartedMember(_store, host, web, _observer, publication, canaries, archive, _parts, _log, _stop);
        }
        catch (Exception exception)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _parts.DisposeAsync().ConfigureAwait(false);
            await readers.DisposeAsync().ConfigureAwait(false);
            if (exception is HostStartException or OptionException or InvalidDataException)
            {
                throw new ServerStartException(DataDirectory.Explain(exception, _options), exception);
            }

            throw;
        }
    }

    /// <summary>The store tells what happens to it, from the first entry that is applied.</summary>
    private void ListenToStore()
    {
        _store.EventSink = _member.Watches;
        _store.LeaseObserver = _member.Lessor;
        _guard.Attach();
        long cleared = _store.ReclaimedRevision;
        _store.Reclaimed = revision =>
        {
            _reclaims.Reached(revision);
            if (revision > cleared)
            {
                cleared = revision;
                _log.CompactionFinished(revision);
                if (_store.IsCollectionDue)
                {
                    _collector.Request();
                }
            }
        };
        _store.SpillLimits = DeletionSpace.LimitsOf(_member.Budget, _options, _log, _stop.Token);
        _store.RemovalFailed = _log.StoreNotRemoved;
        _store.ApplyTimer = _member.Meters.Applies;
        _store.Advanced = _waiters.Advanced;
        _store.Advanced += _accounts.NoteRevision;
        _store.MembersChanged = _follower.Look;
        _store.StandbyChanged = _member.Standby.Look;
        if (!_member.Options.Memory && !_member.IsWitness)
        {
            TermRevisionsFile.Keep(_store.TermRevisions, _member.Options.DataDirectory);
        }
    }

    private ReplicaHost StartHost(OtherReports reports)
    {
        string? rollbacks = _options.Memory ? null : DataDirectory.RollbacksIn(_options.DataDirectory);
        CancellationToken stopping = _stop.Token;
        var superseded = new SupersededRevisions(rollbacks, _identity.ClusterId, _store, _log, TimeProvider.System);
        _store.RollingBack = forkRevision => superseded.Keep(forkRevision, stopping);
        ReplicaHostOptions settings = HostSettings.Of(_options, _identity) with
        {
            Tls = _member.Certificates.Peer is { } certificates ? TlsSetup.ForPeers(certificates) : null,
            ReplicationBytes = _member.Budget[Share.Replication],
            OpenRoster = (_, _, _) => _follower,
            Calls = CallsOfPeers(reports),
            Describe = _follower.Describe,
            LeaderAppends = _member.Lessor.Appended,
            Revision = () => _store.CurrentRevision,
            LogIsRead = _member.LogReaders.HasAny,
            StateIsLost = _store.AwaitsState,
            Rollbacks = _identity.IsWitness ? null : new RollbackFiles(rollbacks, _store, _writes, _log, TimeProvider.System),
        };
        return ReplicaHost.Start(settings, _store, calls: null, _observer, _loggers.CreateLogger("veche"));
    }

    private PeerCall[] CallsOfPeers(OtherReports reports)
    {
        var readiness = new Readiness(_member, new Sources(_member));
        MemberVersion version = MemberVersion.Own with
        {
            Etcd = _versions.Own,
            MaxResponseBytes = _versions.OwnMaxResponseBytes,
            MaxLeases = _versions.OwnMaxLeases,
            Settings = _versions.OwnSettings,
        };
        return
        [
            new([MembershipChanges.CallKind], (_, request, token) => _changes.HandleAsync(request, token)),
            new([OtherReports.CallKind], (_, request, _) => new(reports.Answer(request.Span))),
            new(ClusterAccounts.CallPrefix, (_, request, _) => _accounts.AnswerAsync(request)),
            new([RoundTrips.CallKind], (_, _, _) => new(version.Encode())),
            new([StandbyMonitor.CallKind], (_, _, _) => new(_member.Standby.Answer())),
            new([Readiness.CallKind], (_, request, token) => readiness.AnswerAsync(request, token)),
            .. LeaseKeeper.CallKinds.Select(kind => new PeerCall([kind], (from, request, token) => _guard.Reason is null
                ? _leases.HandleAsync(from, request, token)
                : throw new RefusedException(RefusalReason.Unreachable, "this member is in quarantine: its state is damaged or differs"))),
        ];
    }

    /// <summary>A state that was damaged before the start, or replaced and not verified yet, is not served.</summary>
    private void DistrustIfDue(ReplicaHost host)
    {
        StateTrust trust = host.Status.Trust;
        if (_store.AwaitsState || trust != StateTrust.Trusted)
        {
            if (host.Status.Configuration.AllMembers.All(member => member == _identity.Self))
            {
                throw new ServerStartException("the store is damaged, and there is no other member to copy the data from. Restore a backup (veche snapshot restore); the damaged files are kept as damaged-store-* in the store's directory.");
            }

            _guard.Found("the store's files were damaged when the member was started", isReplaced: trust == StateTrust.Verifying);

            // The host may have taken another member's state since, and said so when the guard had nothing to replace yet.
            _guard.TrustChanged(host.Status.Trust);
        }
        else if (_store.IsQuarantined(_identity.Self.Value))
        {
            const string Reason = "the state was replaced before the restart, and has not been verified yet";
            _guard.Found(Reason, isReplaced: true);
            host.Distrust(Reason, isReplaced: true);
        }
        else if (_guard.Reason is { } early)
        {
            // Found while there was no host yet to be told.
            host.Distrust(early);
        }
    }

    /// <summary>What the services may ask for in their constructors.</summary>
    private IServiceCollection PartsForClients(
        AuthSetup auth, ReadConfirmation confirmation, WriteAdmission admission, Proposals proposals, OtherReports reports)
    {
        IServiceCollection parts = new ServiceCollection()
            .AddSingleton(_log)
            .AddSingleton(_member)
            .AddSingleton(_guard)
            .AddSingleton(_directory)
            .AddSingleton(_versions)
            .AddSingleton(_leases)
            .AddSingleton(_changes)
            .AddSingleton(_reclaims)
            .AddSingleton(_waiters)
            .AddSingleton(_accounts)
            .AddSingleton(_member.Accounts)
            .AddSingleton(confirmation)
            .AddSingleton(admission)
            .AddSingleton(proposals)
            .AddSingleton(reports);
        auth.Register(parts);
        return parts;
    }

    private StandbyRunner AddStandby(IServiceCollection parts, ReplicaHost host, Proposals proposals)
    {
        ScratchStore.RemoveAll(_options);
        var sources = new Sources(_member);
        var commands = new StandbyCommands(_member, proposals, _directory);
        parts.AddSingleton(sources).AddSingleton(commands).AddSingleton(_parts.Add(new HistoryHold(_member, host.WakeTidying)));
        return new StandbyRunner(_member, sources, commands, new StandbyLog(_loggers.CreateLogger("veche")));
    }

    private async Task<WebApplication> StartWebAsync(IServiceCollection parts, ServerMetrics metrics)
    {
        try
        {
            WebApplication web = ClientWeb.Build(_member, parts, metrics, _log);
            await web.StartAsync(CancellationToken.None).ConfigureAwait(false);
            return web;
        }
        catch (Exception exception) when (exception is IOException or System.Net.Sockets.SocketException or OptionException)
        {
            bool isAboutAddress = exception.InnerException is AddressInUseException or null && exception is not OptionException;
            throw new ServerStartException(isAboutAddress ? ListenCheck.NotForClients(_options, exception.Message) : exception.Message, exception);
        }
    }
}
