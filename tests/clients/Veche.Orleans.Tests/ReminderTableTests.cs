namespace Veche.Orleans.Tests;

/// <summary>What Orleans asks of a reminder table: those of a part of the ring, and a removal that takes away only what was seen.</summary>
public sealed class ReminderTableTests : IAsyncLifetime
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private TestCluster _cluster = null!;
    private IReminderTable _table = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync();
        _table = Table("a");
        await _table.StartAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_reminder_is_read_as_it_was_written()
    {
        ReminderEntry reminder = Reminder("shop/tea", "ring / louder");
        string? etag = await _table.UpsertRow(reminder);
        ReminderEntry read = (await _table.ReadRow(reminder.GrainId, reminder.ReminderName))!;
        Assert.Equal(
            (reminder.GrainId, "ring / louder", Noon, DateTimeKind.Utc, TimeSpan.FromMinutes(1), etag),
            (read.GrainId, read.ReminderName, read.StartAt, read.StartAt.Kind, read.Period, read.ETag));
        Assert.Null(await _table.ReadRow(reminder.GrainId, "ring"));
        Assert.Null(await Table("b").ReadRow(reminder.GrainId, reminder.ReminderName));
    }

    [Fact]
    public async Task A_removal_needs_the_latest_etag()
    {
        ReminderEntry reminder = Reminder("tea", "ring");
        string old = (await _table.UpsertRow(reminder))!;
        string latest = (await _table.UpsertRow(reminder))!;
        Assert.False(await _table.RemoveRow(reminder.GrainId, "ring", old));
        Assert.False(await _table.RemoveRow(reminder.GrainId, "another", latest));
        Assert.True(await _table.RemoveRow(reminder.GrainId, "ring", latest));
        Assert.False(await _table.RemoveRow(reminder.GrainId, "ring", latest));
        Assert.Null(await _table.ReadRow(reminder.GrainId, "ring"));
    }

    [Fact]
    public async Task Each_of_many_writes_at_once_has_an_etag_of_its_own()
    {
        ReminderEntry[] reminders = [.. Enumerable.Range(0, 5).Select(i => Reminder($"{i}", "ring"))];
        string?[] etags = await Task.WhenAll(Enumerable.Range(0, 25).Select(i => _table.UpsertRow(reminders[i % 5])));
        Assert.Equal(25, etags.Distinct().Count());
        Assert.Equal(5, (await _table.ReadRows(0, 0)).Reminders.Count);
    }

    [Fact]
    public async Task A_grain_has_its_own_reminders_alone()
    {
        ReminderEntry[] reminders = [Reminder("tea", "one"), Reminder("tea", "two"), Reminder("tea/green", "three"), Reminder("te", "four")];
        await Task.WhenAll(reminders.Select(_table.UpsertRow));
        Assert.Equal(["one", "two"], (await _table.ReadRows(reminders[0].GrainId)).Reminders.Select(static reminder => reminder.ReminderName).Order());
        Assert.Empty((await _table.ReadRows(Reminder("coffee", "one").GrainId)).Reminders);
        await Table("b").TestOnlyClearTable();
        Assert.Equal(4, (await _table.ReadRows(0, 0)).Reminders.Count);
        await _table.TestOnlyClearTable();
        Assert.Empty((await _table.ReadRows(0, 0)).Reminders);
    }

    [Fact]
    public async Task Each_part_of_the_ring_has_the_reminders_after_its_beginning_up_to_its_end()
    {
        uint[] hashes = [.. Enumerable.Range(0, 300).Select(static i => Reminder($"{i}", "ring").GrainId.GetUniformHashCode())];
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => _table.UpsertRow(Reminder($"{i}", "ring"))));

        // Borders that hit a reminder exactly, and those of the ring itself.
        uint[] borders = [0, uint.MaxValue, 0x0FFFFFFF, 0xA0000000, .. hashes.Take(8), .. hashes.Take(8).Select(static hash => hash - 1)];
        foreach (uint begin in borders)
        {
            foreach (uint end in borders)
            {
                IEnumerable<uint> expected = hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end);
                Assert.Equal(
                    expected.Order(), (await _table.ReadRows(begin, end)).Reminders.Select(static reminder => reminder.GrainId.GetUniformHashCode()).Order());
            }
        }
    }

    private static ReminderEntry Reminder(string grain, string name) =>
        new() { GrainId = GrainId.Create("alarm", grain), ReminderName = name, StartAt = Noon, Period = TimeSpan.FromMinutes(1) };

    private IReminderTable Table(string serviceId) => new VecheReminderTable(_cluster.Client, serviceId, new VecheReminderOptions());
}
