using System.Text.Json;
using System.Text.Json.Nodes;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>A release whose results are the same, and whose state is not.</summary>
public sealed partial class ReleaseTests
{
    [Fact]
    public async Task A_Load_that_loses_a_value_does_not_start()
    {
        await SaveWithAsync(new Safe());
        Assert.Contains("than it has loaded", Assert.Throws<HostStartException>(() => Start(new NextSafe { Name = "Cents" })).Message, StringComparison.Ordinal);
        Assert.Equal(2500, Start(new Safe()).Total);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_rule_that_only_Save_shows_does_not_start(bool crashes)
    {
        _checkInterval = TimeSpan.FromSeconds(1);
        await CreditAsync(Start(new Safe()), 2500);
        await (crashes ? CrashAfterRecordAsync(new Safe()) : _host.StopAsync());
        Assert.Contains("Save writes other values", Assert.Throws<HostStartException>(() => Start(new NextSafe { Fee = 1 })).Message, StringComparison.Ordinal);
        Assert.Equal(2500, Start(new Safe()).Total);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_new_property_at_its_default_or_a_timestamp_in_Save_starts(int tick)
    {
        long time = 0;
        await SaveWithAsync(new Safe());
        Assert.Equal(2500, Start(new NextSafe { More = () => time += tick }).Total);
    }

    [Fact]
    public async Task A_single_member_finds_a_changed_rule_after_a_crash()
    {
        _checkInterval = TimeSpan.FromHours(1);
        await CreditAsync(Start(First()), 2500);
        await CrashAfterRecordAsync(First());
        var charging = new Book<Account, Credit>(static (old, credit) => Add(old, credit.Amount - 1));
        Assert.Contains("$state[].Balance has other values", Assert.Throws<HostStartException>(() => Start(charging)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_database_is_committed_so_that_a_changed_rule_meets_no_old_command(bool crashes)
    {
        _checkInterval = TimeSpan.FromSeconds(1);
        var directory = new StateDirectory(Path.Combine(_directory, "state"));
        using (var first = new Ledger(directory))
        {
            Start(first);
            await new CommandProposer(_host, first, TimeSpan.FromHours(1)).ProposeAsync(new Transfer("bank", "ann", 2500));
            await (crashes ? ManualHosts.AdvanceUntilAsync(_host, () => first.DurableIndex == first.Applied.Index) : _host.StopAsync());
            await _host.DisposeAsync();
        }

        using var charging = new Ledger(directory) { Fee = 1 };
        Assert.Equal(2500, Start(charging).BalanceOf("ann"));
        await _host.DisposeAsync();
    }

    /// <summary>It restarts the member first, so that the record cannot be one from before the last command.</summary>
    private async Task CrashAfterRecordAsync(TypedStateMachine sameCode)
    {
        string record = Path.Combine(_directory, "applied-state");
        await _host.DisposeAsync();
        File.Delete(record);
        Start(sameCode);
        await ManualHosts.AdvanceUntilAsync(_host, () => File.Exists(record));
        await _host.DisposeAsync();
    }

    /// <summary>Saves itself, and its results tell nothing of its state.</summary>
    private class Safe : TypedStateMachine
    {
        public Safe()
            : base(BookFormats.Default) => Handle("credit", (Credit credit) => (Total += credit.Amount - Fee) > 0);

        public string Name { get; init; } = nameof(Total);

        public long Fee { get; init; }

        public Func<long>? More { get; init; }

        public long Total { get; private set; }

        protected override void Save(Stream destination)
        {
            var saved = new JsonObject { [Name] = Total };
            if (More is not null)
            {
                saved[nameof(More)] = More();
            }

            using var writer = new Utf8JsonWriter(destination);
            saved.WriteTo(writer);
        }

        protected override void Load(Stream source) => Total = (long?)JsonNode.Parse(source)![Name] ?? 0;
    }

    /// <summary>Another class counts as another build.</summary>
    private sealed class NextSafe : Safe;
}
