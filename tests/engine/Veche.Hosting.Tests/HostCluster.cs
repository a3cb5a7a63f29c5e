using System.Buffers.Binary;
using System.Net;
using Microsoft.Extensions.Time.Testing;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Hosts numbered from 1, on real sockets. Their clocks stand still, so only the test causes timeouts, and elections unless a leader stops.</summary>
/// <param name="size">Voters.</param>
/// <param name="directory">Gets a directory for each, named by its number; null keeps them in memory.</param>
internal sealed class HostCluster(int size, string? directory = null) : IAsyncDisposable
{
    private readonly Dictionary<int, ReplicaHost> _hosts = [];
    private readonly Dictionary<MemberId, DnsEndPoint> _members = Enumerable.Range(1, size)
        .ToDictionary(static number => new MemberId((ulong)number), static _ => new DnsEndPoint("127.0.0.1", TestPorts.Free()));

    /// <summary>For parts of a host. No test moves it.</summary>
    public static MemberClock StillClock { get; } = new(new FakeTimeProvider());

    public ManualHosts Hosts { get; } = new() { HoldsElections = false };

    public Func<ReplicaHostOptions, ReplicaHostOptions> Configure { get; set; } = static options => options;

    public RecordedLog Log { get; } = new();

    public ReplicaHost this[int number] => _hosts[number];

    public ReplicaHostOptions OptionsOf(int number) => Configure(Hosts.Include(new ReplicaHostOptions
    {
        Id = new MemberId((ulong)number),
        ClusterId = 42,
        InitialMembers = _members,
        Listen = [new IPEndPoint(IPAddress.Loopback, _members[new MemberId((ulong)number)].Port)],
        DataDirectory = directory is null ? null : Path.Combine(directory, $"{number}"),
        LogSegmentBytes = 1 << 20,
        FoundingTimeouts = 0,
    }));

    public ReplicaHost Start(int number, IStateMachine? stateMachine = null) =>
        _hosts[number] = ReplicaHost.Start(OptionsOf(number), stateMachine ?? new Adder(), logger: Log);

    public async Task StopAsync(int number)
    {
        await _hosts[number].DisposeAsync();
        _hosts.Remove(number);
    }

    /// <summary>Has member 1 campaign, once all that run are connected.</summary>
    public async Task CampaignAsync()
    {
        await UntilAsync(() => _hosts.Values.All(host => _hosts.Values.All(other => other == host || host.IsConnected(other.Id))));
        Campaign(1);
    }

    /// <summary>First lets the time pass in which restarted members give no vote.</summary>
    public void Campaign(int number)
    {
        _hosts.Values.ToList().ForEach(Elections.WaitOutLease);
        _hosts[number].Campaign();
    }

    /// <summary>Makes member 1 the leader, and waits until all that run have applied its first entry.</summary>
    public async Task ElectAsync()
    {
        await CampaignAsync();
        foreach (ReplicaHost host in _hosts.Values)
        {
            await host.ReadBarrierAsync();
        }
    }

    /// <summary>Waits until a host has carried out everything that its loop was given before.</summary>
    public async Task SettleAsync(int number)
    {
        // The first may be ended by a turn that had begun already.
        await _hosts[number].TakeTurnAsync();
        await _hosts[number].TakeTurnAsync();
    }

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();
}

/// <summary>Adds up its commands, and answers with the total.</summary>
internal class Adder : InMemoryStateMachine
{
    private long _total;

    public long Total => Volatile.Read(ref _total);

    /// <summary>Runs on the applying thread, with the amount that is about to be added.</summary>
    public Action<long>? Applying { get; set; }

    public static byte[] Add(long amount) => BitConverter.GetBytes(amount);

    protected override object? Apply(ReadOnlySpan<byte> command)
    {
        long amount = BinaryPrimitives.ReadInt64LittleEndian(command);
        Applying?.Invoke(amount);
        return Interlocked.Add(ref _total, amount);
    }

    protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(Total));

    protected override void Load(Stream source)
    {
        byte[] bytes = new byte[8];
        source.ReadExactly(bytes);
        Volatile.Write(ref _total, BitConverter.ToInt64(bytes));
    }
}
