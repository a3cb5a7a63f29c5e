using Veche.Api;
using Veche.Hosting;
using Veche.Server.Accounts;
using Veche.Server.Archiving;
using Veche.Server.Http;
using Veche.Server.Integrity;
using Veche.Server.Limits;
using Veche.Server.Options;
using Veche.Server.Standby;
using Veche.Server.Tls;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Members;
using Veche.Store.Watching;

namespace Veche.Server;

/// <summary>What the services share: one member and its data.</summary>
internal sealed class MemberContext(
    ServerOptions options, MemoryBudget budget, ClusterIdentity identity, KeyValueStore store, WatchHub watches, Lessor lessor, StateGuard guard)
{
    /// <summary>Used for a quota of 0, as etcd has it.</summary>
    private const long DefaultQuotaBytes = 2L << 30;

    public ServerOptions Options => options;

    public MemberClock Clock => options.Clock;

    public ClusterIdentity Identity => identity;

    public KeyValueStore Store => store;

    /// <summary>The members by the store and the log.</summary>
    public MemberRoster Roster { get; } = new(store);

    /// <summary>The cluster's role, and a standby's lag.</summary>
    public StandbyMonitor Standby { get; } = new(store, identity.ClusterId, options.Clock);

    public Membership.MemberHealth Health => new(this, Host.Status);

    /// <summary>Completes when the cluster has jumped over the revisions that a restore or a forced start has lost, or at once if there was none.</summary>
    public Task RevisionsSkipped { get; set; } = Task.CompletedTask;

    public GatewayPolls Gateways { get; } = new(options.Clock);

    public WatchHub Watches => watches;

    public Lessor Lessor => lessor;

    public RequestLimits Limits { get; } =
        new() { MaxRequestBytes = budget.MaxRequestBytes, MaxTransactionOperations = options.MaxTransactionOperations };

    /// <summary>
    /// What etcd calls the size of the database: what the files take, or the data in them when compression makes those smaller. Never less than what is in use.
    /// </summary>
    public long DbSizeBytes => Math.Max(store.SizeBytes, store.UsedBytes);

    /// <summary>Most bytes of data; <see cref="long.MaxValue"/> without a quota.</summary>
    public long QuotaBytes { get; } = options.QuotaBackendBytes switch
    {
        0 => DefaultQuotaBytes,
        < 0 => long.MaxValue,
        long bytes => bytes,
    };

    public MemoryBudget Budget => budget;

    /// <summary>The commands that this member has proposed and not yet applied, and with them their copies in the log, for the peers and in the store.</summary>
    public MemoryQueue WriteMemory { get; } = MemoryQueue.Within(() => budget.WriteBytes);

    /// <summary>For writes that may wait for a member outside the majority. One that is down must not hold up the other writes.</summary>
    public MemoryQueue WideWriteMemory { get; } = MemoryQueue.Within(() => budget.WriteBytes / 2);

    /// <summary>The backups that clients are reading.</summary>
    public MemoryQueue Backups { get; } = new((taken, bytes, _) => taken + bytes <= budget.BackupBytes);

    public StateMemory StateMemory { get; } = new(budget, store);

    public Meters Meters { get; } = new();

    public ClientAccounts Accounts { get; } = new(options.Clock);

    /// <summary>The certificates in use. Default: none.</summary>
    public MemberCertificates Certificates { get; init; } = new(new ServerOptions(), reloadFailed: null);

    /// <summary>Whether the state may be shown.</summary>
    public StateGuard Guard => guard;

    /// <summary>Those for whom the log keeps what they have not taken.</summary>
    public LogReaders LogReaders { get; } = new();

    /// <summary>Ends when the member stops, or its state must not be shown any more: whoever waits or streams then says so and ends.</summary>
    public CancellationToken Stopping => guard.Serving;

    /// <summary>For the end of a stream: says why, when the member stops.</summary>
    public void ThrowIfStopping()
    {
        guard.ThrowIfQuarantined();
        if (Stopping.IsCancellationRequested)
        {
            throw Errors.Stopped();
        }
    }

    /// <summary>Set once the host has started, before anything is served: the host is given parts that ask it in turn.</summary>
    public IReplicaHost Host { get; set; } = null!;

    /// <summary>Drawn at each start, and never 0. Tells apart processes that have the same id.</summary>
    public ulong Instance { get; } = BitConverter.ToUInt64(System.Security.Cryptography.RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

    /// <summary>What the host counts. Set with it.</summary>
    public ReplicaMetrics Metrics { get; set; } = null!;

    /// <summary>Other members may ask before this one has come so far.</summary>
    public bool IsServing => Metrics is not null;

    /// <summary>The role and the lag, with this member's rollback files. Lists a directory.</summary>
    public Api.Replication.StandbyStatus ReadStandbyStatus()
    {
        Api.Replication.StandbyStatus status = Standby.Status();
        status.RollbackFiles.AddRange(status.State.Generation == 0 ? [] : Writes.SupersededRevisions.FilesOf(options));
        return status;
    }

    /// <summary>Fills in what of a header is not the store's to know.</summary>
    public ResponseHeader Complete(ResponseHeader header)
    {
        header.ClusterId = identity.ClusterId;
        header.MemberId = identity.Self.Value;
        header.RaftTerm = (ulong)Host.Status.Term;
        return header;
    }

    /// <summary>A header for an answer that is about no revision in particular.</summary>
    public ResponseHeader NewHeader() => Complete(new ResponseHeader { Revision = store.CurrentRevision });

    /// <summary>This member votes, and holds no data.</summary>
    public bool IsWitness => identity.IsWitness;
}
