using System.Net;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Embedded members find each other after a restart with the settings that they first had.</summary>
public sealed class PeerAddressTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-addresses-").FullName;
    private readonly Dictionary<int, ReplicaHost> _hosts = [];
    private readonly ManualHosts _manual = new();
    private readonly int[] _ports = [.. TestPorts.Free(5)];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _manual.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The two that joined were never told of each other, and the one that knew both stays down.</summary>
    [Theory]
    [InlineData(1_000_000)]
    [InlineData(2)]
    public async Task Addresses_are_as_durable_as_the_change_that_added_the_member(int snapshotEntries)
    {
        Start(1, [1], snapshotEntries: snapshotEntries);
        foreach (int number in (int[])[2, 3])
        {
            Start(number, [number], joins: true, snapshotEntries);
            await ChangeAsync(ConfigurationOperation.AddVoter, number);
        }

        for (int i = 0; i < 10; i++)
        {
            await WriteAsync(1);
        }

        await UntilAsync(() => _hosts.Values.All(host => host.Status.AppliedIndex == _hosts[1].Status.LastIndex));
        await StopAsync(1, 2, 3);
        Start(2, [2], joins: true);
        Start(3, [3], joins: true);
        await WriteAsync(2);
        Assert.Equal($"127.0.0.1:{_ports[3]}", _hosts[2].Status.Configuration.AddressOf(Id(3)));
    }

    [Fact]
    public async Task A_member_that_was_moved_is_found_by_those_whose_settings_have_its_old_address()
    {
        Start(1, [1, 2]);
        Start(2, [1, 2]);
        await WriteAsync(1);
        await StopAsync(2);
        _ports[2] = _ports[4];
        Start(2, [1, 2]);
        await WriteAsync(2);
        Assert.True(_hosts[1].IsConnected(Id(2)));
    }

    [Fact]
    public void A_greeting_carries_addresses_of_every_kind_and_skips_what_it_does_not_know()
    {
        DnsEndPoint[] addresses = [new("::1", 7000), new SocketFileEndPoint("/run/a:1"), new(new string('a', 300), 1), new("m1.example", 2380)];
        var buffer = new SendBuffer();
        new Greeting(addresses).Write(buffer);
        byte[] body = [.. buffer.Written.Span[Frames.HeaderLength..], 200, 2, 0, 0];
        Assert.Equal([addresses[0], addresses[1], addresses[3]], Greeting.TryRead(body)!.Addresses);
        Assert.IsType<SocketFileEndPoint>(Greeting.TryRead(body)!.Addresses[1]);
        Assert.Throws<InvalidDataException>(() => Greeting.TryRead(body.AsSpan(..^1)));
        body[0] = 1;
        Assert.Null(Greeting.TryRead(body));
    }

    [Theory]
    [InlineData(6, 1000)]
    [InlineData(7, 0)]
    public async Task A_member_of_a_build_that_is_too_old_is_refused_by_name(byte level, int timeoutMs)
    {
        await using var cluster = new HostCluster(2);
        cluster.Start(1);
        ReplicaHostOptions options = cluster.OptionsOf(1);
        var dialer = new PeerDialer(
            new MemberId(2), options.ClusterId, static () => 1, null, 60_000, HostCluster.StillClock, new HostLog(cluster.Log, options.Id), static _ => { });
        using PeerConnection connection =
            await dialer.DialAsync(options.Id, options.InitialMembers[options.Id], Veche.Replica.Peers.ConnectionPurpose.Messages, default);
        var buffer = new SendBuffer();
        new Greeting([]) { FeatureLevel = level, ElectionTimeoutMs = timeoutMs }.Write(buffer);
        await connection.Stream.WriteAsync(buffer.Written);
        await UntilAsync(() => cluster.Log.Warnings.Any(static line => line.Contains("member 2 runs a build of Veche that is too old", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_notice_travels_as_the_reply_to_no_call()
    {
        var notice = new DurableNotice(Id(2), Id(1), 3, 7);
        var buffer = new SendBuffer();
        NoticeFrame.Write(buffer, Veche.Replica.PeerMessage.Of(notice));
        ReadOnlySpan<byte> body = buffer.Written.Span[Frames.HeaderLength..];
        Assert.Equal(-2, BitConverter.ToInt64(body));

        List<Veche.Replica.ReplicaInput> received = [];
        Veche.Replica.Forks.Lineage? lineage = null;
        new PeerReceiver(Id(1), null!, null!, null!, null!, null!).ReceiveFrame(Id(2), FrameKind.CallReply, body, received, ref lineage);
        Assert.Equal(notice, Assert.IsType<Veche.Replica.ReplicaInput.Received>(Assert.Single(received)).Message.Body);
    }

    private static MemberId Id(int number) => new((ulong)number);

    private DnsEndPoint AddressOf(int number) => new("127.0.0.1", _ports[number]);

    private void Start(int number, int[] known, bool joins = false, int snapshotEntries = 1_000_000) => _hosts[number] = ReplicaHost.Start(
        _manual.Include(new ReplicaHostOptions
        {
            Id = Id(number),
            ClusterId = 42,
            Join = joins,
            InitialMembers = known.ToDictionary(Id, AddressOf),
            Listen = [new IPEndPoint(IPAddress.Loopback, _ports[number])],
            DataDirectory = Path.Combine(_directory, Id(number).ToString()),
            LogSegmentBytes = 1 << 20,
            SnapshotEntries = snapshotEntries,
            TrailingEntries = 0,
        }),
        new Nothing());

    private async Task StopAsync(params int[] numbers)
    {
        foreach (int number in numbers)
        {
            await _hosts[number].DisposeAsync();
            _hosts.Remove(number);
        }
    }

    private Task WriteAsync(int number) => UntilAsync(() => SucceedsAsync(() => _hosts[number].ProposeAsync(new byte[1]).AsTask()));

    /// <summary>At whichever member leads, and only that one is told the address.</summary>
    private Task ChangeAsync(ConfigurationOperation operation, int number) => UntilAsync(async () =>
    {
        if (_hosts.Values.FirstOrDefault(static host => host.Status.Role == Role.Leader) is not { } leader)
        {
            return false;
        }

        leader.SetAddress(Id(number), AddressOf(number));
        await SucceedsAsync(() => leader.ChangeConfigurationAsync(ConfigurationChange.Of(operation, Id(number))));
        return leader.Status.Configuration is { IsJoint: false } configuration && configuration.IsVoter(Id(number));
    });

    private static async Task<bool> SucceedsAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            return false;
        }
    }

    private sealed class Nothing : InMemoryStateMachine
    {
        protected override object? Apply(ReadOnlySpan<byte> command) => null;

        protected override void Save(Stream destination) => destination.WriteByte(0);

        protected override void Load(Stream source) => source.ReadExactly(new byte[1]);
    }
}
