using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>One member's data meets the next release of its code.</summary>
public sealed partial class ReleaseTests : IAsyncDisposable
{
    private static readonly Dictionary<string, Func<TypedStateMachine>> Mistakes = new()
    {
        ["$state[].Balance"] = static () => new Book<Renamed, Credit>(static (old, credit) => new((old?.Cents ?? 0) + credit.Amount), version: 2),
        ["$state[].IsActive is new"] = static () => new Book<Flagged, Credit>(static (old, credit) => new((old?.Balance ?? 0) + credit.Amount)),
        ["$state[].Tier=1 was Gold and is Silver"] = static () => new Book<Shifted, Credit>(static (old, credit) => new((old?.Balance ?? 0) + credit.Amount)),
        ["credit.Times is new"] = static () => new Book<Account, Repeated>(static (old, credit) => Add(old, credit.Amount * credit.Times)),
        ["credit.Amount was Int64 and is Decimal"] = static () => new Book<Account, Fraction>(static (old, credit) => Add(old, (long)credit.Amount)),
        ["values of $state[].Balance|$state[].Balance has other"] = static () => new Book<Capped, Credit>(static (old, credit) => new(credit.Amount)),
        ["OldestCodeVersion is 2"] = static () => new Book<Account, Credit>(static (old, credit) => Add(old, credit.Amount), version: 2, oldest: 2),
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-release-").FullName;
    private readonly int _port = TestPorts.Free(1)[0];
    private readonly ManualHosts _hosts = new();
    private ReplicaHost _host = null!;
    private bool _holds;
    private TimeSpan _checkInterval;

    private enum Tier { Basic, Gold }

    private enum NewTier { Basic, Silver, Gold }

    public static MatrixTheoryData<string, bool> EachMistake => new(Mistakes.Keys, [false, true]);

    public static TheoryData<string> EachName => [.. Mistakes.Keys];

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [MemberData(nameof(EachMistake))]
    public async Task A_release_that_would_misread_data_does_not_start_and_the_old_one_does(string named, bool hasSnapshot)
    {
        await CreditAsync(Start(First()), 2500);
        await (hasSnapshot ? _host.SnapshotAsync() : Task.CompletedTask);
        await _host.StopAsync();
        string[] files = Files();

        string refusal = Assert.Throws<HostStartException>(() => Start(Mistakes[named]())).Message;
        Assert.True(named.Split('|').Any(text => refusal.Contains(text, StringComparison.Ordinal)), refusal);
        Assert.Equal(files, Files());
        Assert.Equal(2500, Start(First()).State["a"].Balance);
    }

    [Theory]
    [MemberData(nameof(EachName))]
    public async Task Such_a_release_does_not_start_on_a_restored_backup(string named)
    {
        await CreditAsync(Start(First()), 2500);
        var backup = new MemoryStream();
        await _host.ExportAsync(backup);
        await _host.StopAsync();
        ReplicaHostOptions restored = _host.Options with { ClusterId = 2, DataDirectory = Path.Combine(_directory, "restored"), Started = null };
        await ReplicaBackup.RestoreAsync(restored, new MemoryStream(backup.ToArray()));

        string refusal = Assert.Throws<HostStartException>(() => ReplicaHost.Start(restored, Mistakes[named]())).Message;
        Assert.True(named.Split('|').Any(text => refusal.Contains(text, StringComparison.Ordinal)), refusal);
        Book<Account, Credit> old = First();
        await using ReplicaHost host = ReplicaHost.Start(restored, old);
        Assert.Equal(2500, old.State["a"].Balance);
    }

    [Theory]
    [InlineData("$state[].Tier=1 was Gold and is Silver", false)]
    [InlineData("$state[].Tier=1 was Gold and is Silver", true)]
    [InlineData("$state[].Balance", false)]
    [InlineData("credit.Times is new", false)]
    [InlineData("values of $state[].Balance|$state[].Balance has other", true)]
    public async Task Such_a_release_stops_a_new_member_before_it_votes(string named, bool hasSnapshot)
    {
        await CreditAsync(Start(First()), 2500);
        await (hasSnapshot ? _host.SnapshotAsync() : Task.CompletedTask);
        await UntilAsync(() => !hasSnapshot || _host.Status.FirstIndex > 1);
        Assert.Contains(named.Split('|')[0], await JoinAsync(Mistakes[named]()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_member_replays_to_the_results_that_another_has_recorded()
    {
        var bank = Start(new Bank(new Release()));
        await new CommandProposer(_host, bank, TimeSpan.FromHours(1)).ProposeAsync(new Deposit(100));
        Assert.Contains("'deposit' at index 3", await JoinAsync(new OtherBuild(new Release(UnguardedFee: 1))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_changed_result_is_found_after_a_crash_unless_the_operator_accepts_it()
    {
        var bank = Start(new Bank(new Release()));
        await new CommandProposer(_host, bank, TimeSpan.FromHours(1)).ProposeAsync(new Deposit(100));
        await _host.DisposeAsync();
        File.Delete(Path.Combine(_directory, "commit-hint"));

        var changed = new Release(HasBonus: true, UnguardedFee: 1);
        Assert.Contains("'deposit' at index 3", Assert.Throws<HostStartException>(() => Start(new Bank(changed))).Message, StringComparison.Ordinal);
        Start(new Bank(changed), verifies: false);
        await _host.ReadBarrierAsync();
        await _host.DisposeAsync();
        Assert.Equal(99, Start(new Bank(changed)).State);
    }

    [Fact]
    public async Task A_torn_record_refuses_no_correct_code()
    {
        var random = new Random(1);
        for (int round = 0; round < 6; round++)
        {
            await CreditAsync(Start(First()), 1);
            await _host.StopAsync();
            foreach (string file in Directory.GetFiles(_directory, "applied-*"))
            {
                byte[] bytes = await File.ReadAllBytesAsync(file);
                for (int at = random.Next(16); at < bytes.Length; at += 17)
                {
                    bytes[at] ^= 1;
                }

                await File.WriteAllBytesAsync(file, bytes[..^round]);
            }
        }

        Assert.Equal(6, Start(First()).State["a"].Balance);
    }

    [Fact]
    public async Task What_a_start_has_replayed_stays_in_the_log_until_it_is_saved()
    {
        for (int round = 0; round < 4; round++)
        {
            await CreditAsync(Start(First()), 1);
            await _host.DisposeAsync();
        }

        // The entries of earlier runs count towards the next snapshot.
        await CreditAsync(Start(First(), snapshotEntries: 8), 1);
        await UntilAsync(() => _host.Metrics.SaveSeconds.Count > 0);
    }

    [Fact]
    public async Task A_held_migration_can_be_taken_back_runs_once_and_lets_the_old_property_go()
    {
        static Book<Both, Credit> Second() => new(
            static (old, credit) => new((old?.Balance ?? 0) + credit.Amount), version: 2, migrate: static old => old with { Cents = old.Cents + (100 * old.Balance) });

        _holds = true;
        await CreditAsync(Start(First()), 20);
        await _host.StopAsync();
        await CreditAsync(Start(Second()), 4);
        Assert.Equal(await _host.SnapshotAsync(), await _host.SnapshotAsync());
        await _host.StopAsync();
        await CreditAsync(Start(First()), 1);
        await _host.StopAsync();

        Start(Second());
        await _host.ActivateAsync();
        await _host.ActivateAsync();
        await UntilAsync(() => _host.Metrics.SaveSeconds.Count > 0);
        await _host.StopAsync();
        Assert.Equal(2500, Start(new Book<Renamed, Credit>(static (old, _) => old!, version: 3, oldest: 2, removed: "$state[].Balance")).State["a"].Cents);
    }

    private static Account Add(Account? old, long amount) => new((old?.Balance ?? 0) + amount);

    private static Book<Account, Credit> First() => new(static (old, credit) => Add(old, credit.Amount));

    private string[] Files() => [.. Directory.GetFiles(_directory)
        .Where(static file => Path.GetFileName(file) is var name && (name.StartsWith("snap", StringComparison.Ordinal) || name.StartsWith("applied", StringComparison.Ordinal)))
        .Order(StringComparer.Ordinal)
        .Select(static file => Convert.ToHexString(File.ReadAllBytes(file)))];

    private async Task CreditAsync(TypedStateMachine code, long amount) => await new CommandProposer(_host, code, TimeSpan.FromHours(1)).ProposeAsync(new Credit(amount));

    /// <summary>Returns why the new member has stopped itself; null when it has become a voter.</summary>
    private async Task<string?> JoinAsync(TypedStateMachine code)
    {
        var address = new System.Net.DnsEndPoint("127.0.0.1", TestPorts.Free(1)[0]);
        ReplicaHost joining = ReplicaHost.Start(
            _hosts.Include(new ReplicaHostOptions
            {
                Id = new MemberId(2),
                ClusterId = 1,
                Join = true,
                InitialMembers = new Dictionary<MemberId, System.Net.DnsEndPoint> { [new MemberId(2)] = address },
                Listen = [new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, address.Port)],
                DataDirectory = Path.Combine(_directory, "joining"),
                LogSegmentBytes = 1 << 20,
            }),
            code);
        using var cancel = new CancellationTokenSource();
        Task added = _host.AddMemberAsync(joining.Id, address, cancel.Token);
        await UntilAsync(() => added.IsCompleted || joining.Failure is not null);
        await cancel.CancelAsync();
        await added.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return _host.Status.Configuration.Voters.Count == 1 ? joining.Failure?.Message : null;
    }

    private T Start<T>(T code, bool verifies = true, long snapshotEntries = 1000)
        where T : TypedStateMachine
    {
        var options = new ReplicaHostOptions
        {
            Id = new MemberId(1),
            ClusterId = 1,
            InitialMembers = new Dictionary<MemberId, System.Net.DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", _port) },
            Listen = [new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, _port)],
            DataDirectory = _directory,
            LogSegmentBytes = 1 << 20,
            SnapshotEntries = snapshotEntries,
            TrailingEntries = 0,
            HoldsActivation = _holds,
            VerifiesReplay = verifies,
        };
        _host = ReplicaHost.Start(_hosts.Include(options) with { StateCheckInterval = _checkInterval }, code);
        return code;
    }

    private sealed class OtherBuild(Release release) : Bank(release);

    private sealed record Account(long Balance, Tier Tier = Tier.Gold);

    private sealed record Renamed(long Cents, Tier Tier = Tier.Gold);

    private sealed record Both(long Balance, Tier Tier = Tier.Gold, long Cents = 0);

    private sealed record Shifted(long Balance, NewTier Tier = NewTier.Gold);

    private sealed record Flagged(long Balance, Tier Tier = Tier.Gold)
    {
        public bool IsActive { get; init; } = true;
    }

    private sealed record Capped(long Balance, Tier Tier = Tier.Gold)
    {
        public long Balance { get; } = Math.Min(Balance, 1000);
    }

    private sealed record Credit(long Amount) : ICommand<bool>;

    private sealed record Noted(long Amount, string Note) : ICommand<bool>;

    private sealed record Fraction(decimal Amount) : ICommand<bool>;

    private sealed record Repeated(long Amount) : ICommand<bool>
    {
        public int Times { get; init; } = 1;
    }

    /// <summary>Its results tell nothing of its state.</summary>
    private sealed class Book<TAccount, TCredit> : ImmutableStateMachine<ImmutableDictionary<string, TAccount>>
        where TCredit : ICommand<bool>
    {
        public Book(Func<TAccount?, TCredit, TAccount> add, int version = 1, int oldest = 1, Func<TAccount, TAccount>? migrate = null, string? removed = null)
            : base([], BookFormats.Default)
        {
            CodeVersion = version;
            OldestCodeVersion = oldest;
            Handle("credit", (TCredit credit) => (State = State.SetItem("a", add(State.GetValueOrDefault("a"), credit))).IsEmpty);
            if (migrate is not null)
            {
                MigrateTo(version, () => State = State.SetItem("a", migrate(State["a"])));
            }

            if (removed is not null)
            {
                AllowChange(version, removed);
            }
        }

        public override int CodeVersion { get; }

        public override int OldestCodeVersion { get; }
    }

    [JsonSerializable(typeof(ImmutableDictionary<string, Account>)), JsonSerializable(typeof(ImmutableDictionary<string, Renamed>))]
    [JsonSerializable(typeof(ImmutableDictionary<string, Both>)), JsonSerializable(typeof(ImmutableDictionary<string, Shifted>))]
    [JsonSerializable(typeof(ImmutableDictionary<string, Flagged>)), JsonSerializable(typeof(ImmutableDictionary<string, Capped>))]
    [JsonSerializable(typeof(Credit)), JsonSerializable(typeof(Fraction)), JsonSerializable(typeof(Repeated)), JsonSerializable(typeof(Noted))]
    private sealed partial class BookFormats : JsonSerializerContext;
}
