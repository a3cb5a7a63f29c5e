using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Veche.Hosting.Peers;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using Veche.Replica.Peers;
using Veche.Replica.Start;

namespace Veche.Hosting.Tests;

/// <summary>What one part of member 1's host needs around it: a disk in memory, a clock that stands still, and a loop that only records.</summary>
internal sealed class HostParts : IAsyncDisposable
{
    public static readonly MemberId One = new(1), Two = new(2), Three = new(3), Four = new(4);

    private readonly Channel<ReplicaInput> _inputs = Channel.CreateUnbounded<ReplicaInput>();
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly OpenedStorage _opened;

    public HostParts(Func<ReplicaHostOptions, ReplicaHostOptions>? configure = null)
    {
        Options = Defaults with { TimeProvider = Time, MemoryDisk = Disk };
        Options = configure?.Invoke(Options) ?? Options;
        Log = new HostLog(Logged, One);
        Life = new Lifetime(_failed.SetResult);
        Loop = new ReplicaLoop(Turn, () => Loop!.Wake());
        _opened = OpenedStorage.Open(Options, State, Log);
        Addresses = new AddressBook<DnsEndPoint>(static _ => []);
        Dialer = new PeerDialer(One, Options.ClusterId, static () => 7, null, (int)Never.TotalMilliseconds, Clock, Log, Refusals.Enqueue);
        Links = new PeerLinks(Options, Roster, Addresses, Dialer, Loop, Metrics, static () => true, static _ => false);
        Commands = new CommandTable(new CommandLedger(electionTimeoutNs: 0, failsFast: true), Loop, 100, Metrics, Clock);
        var status = new StatusBoard(Storage.CreateReplica(Storage.ReplicaOptions, Clock.NowNs), Clock, Links, Metrics, Log, observer: null);
        Space = new DiskSpace(Options, State, Storage.Log, Disk, status, Life, Metrics, Log, static _ => Task.CompletedTask);
    }

    /// <summary>No test dials these addresses.</summary>
    public static ReplicaHostOptions Defaults => new()
    {
        Id = One,
        ClusterId = 42,
        InitialMembers = new[] { One, Two, Three }.ToDictionary(static id => id, static id => new DnsEndPoint("member.invalid", (int)id.Value)),
        Listen = [new IPEndPoint(IPAddress.Loopback, 0)],
        LogSegmentBytes = 16 << 10,
        HeartbeatIntervalMs = 1,
    };

    public FakeTimeProvider Time { get; } = new();

    public MemoryDisk Disk { get; } = new(canCrash: true);

    public RecordedLog Logged { get; } = new();

    public ReplicaMetrics Metrics { get; } = new();

    public ScriptedState State { get; } = new();

    public List<Submission> Submitted { get; } = [];

    public ConcurrentQueue<PeerRefusal> Refusals { get; } = [];

    public ReplicaHostOptions Options { get; }

    public HostLog Log { get; }

    public Lifetime Life { get; }

    public ReplicaLoop Loop { get; }

    public AddressBook<DnsEndPoint> Addresses { get; }

    public PeerDialer Dialer { get; }

    public PeerLinks Links { get; }

    public CommandTable Commands { get; }

    public DiskSpace Space { get; }

    public MemberClock Clock => Options.Clock;

    public OpenedMember Storage => _opened.Member;

    public IPeerRoster Roster => _opened.Roster;

    public Task<Exception> Failed => _failed.Task;

    public static Configuration Voters(int count) => Configuration.Of(Enumerable.Range(1, count).Select(static id => new MemberId((ulong)id)));

    public static SnapshotPoint PointAt(long index, long term = 1, int voters = 3) => new(new LogPosition(index, term), Voters(voters));

    /// <summary>A command of member 1, whose number is 100 more than its index.</summary>
    public static Entry CommandAt(long index, long term = 1, int bytes = 8) =>
        new(index, term, EntryKind.Command, CommandHeader.Wrap(One, 100 + index, new byte[bytes]));

    public static async Task<RefusalReason> RefusalOfAsync(Func<Task> call) => (await Assert.ThrowsAsync<RefusedException>(call)).Reason;

    /// <summary>The loop's next input of a kind. Others before it are dropped.</summary>
    public async Task<T> NextAsync<T>() => await _inputs.Reader.ReadAllAsync().OfType<T>().FirstAsync();

    public int TimesLogged(string text) => Logged.Lines.Count(line => line.Text.Contains(text, StringComparison.Ordinal));

    public void Append(IEnumerable<Entry> entries)
    {
        Storage.Log.Write(new LogWrite { WriteId = 1, HardState = new HardState(9, One), Entries = [.. entries] });
        Storage.Log.Sync();
    }

    public void KeepSnapshot(SnapshotPoint point) => ReceivedSnapshots.Keep(State, Storage.Snapshots, point, new MemoryStream([7]));

    public long[] SnapshotIndexes() => [.. Storage.Snapshots.List().Select(static point => point.Position.Index).Order()];

    public StateThread StartStateThread(Action<string> distrust) =>
        new(One, State, Voters(3), Storage.Snapshots, Space.State, Commands, Loop, Metrics, Log, Life, new StallWatch(Clock, Log), distrust);

    public async ValueTask DisposeAsync()
    {
        await Life.TryStopAsync();
        await Links.CloseAsync();
        _opened.Dispose();
        Space.Dispose();
        Life.Dispose();
    }

    private bool Turn(List<ReplicaInput> inputs, List<Submission> submissions)
    {
        Submitted.AddRange(submissions);
        return inputs.TrueForAll(_inputs.Writer.TryWrite);
    }
}
