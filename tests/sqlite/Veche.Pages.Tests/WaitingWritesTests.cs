using Veche.Raft;

namespace Veche.Pages.Tests;

public sealed class WaitingWritesTests
{
    /// <summary>As long as the pause between two searches for overdue tickets, so that none is ended late.</summary>
    private const long Tick = 10_000_000;

    [Fact]
    public void Tickets_leave_in_the_order_of_their_first_attempts_or_at_their_deadlines()
    {
        var random = new Random(1);
        var options = new WriteOptions(Tick, WaitNs: 6 * Tick) { MaxWaiting = 6 };
        var waiting = new WaitingWrites(options);
        List<(Ticket Ticket, long Rank, long? Deadline)> model = [];
        Dictionary<Ticket, string?> expected = [];
        (long now, long progress, WriterId? blocker) = (100 * Tick, 0, null);
        for (int step = 0; step < 2000; step++)
        {
            switch (random.Next(12))
            {
                case < 5:
                    var ticket = new Ticket
                    {
                        RankNs = random.Next(3) == 0 ? now - (random.Next(4) * Tick) : null,
                        MaxLockWaitNs = random.Next(3) == 0 ? null : random.Next(1, 6) * Tick,
                    };
                    expected[ticket] = model.Count == 6 ? "Failed: 6 transactions are waiting at this member already" : null;
                    model = [.. model.Append((Ticket: ticket, Rank: ticket.RankNs ?? now, now + ticket.MaxLockWaitNs)).Take(6).OrderBy(static one => one.Rank)];
                    waiting.Add(ticket, now);
                    break;
                case 5 when model.Count > 0:
                    Assert.Same(model[0].Ticket, waiting.Dequeue());
                    Assert.False(waiting.Remove(model[0].Ticket));
                    model.RemoveAt(0);
                    break;
                case 6:
                    blocker = random.Next(3) == 0 ? new WriterId(new MemberId(2), 1) : null;
                    break;
                default:
                    now += Tick;
                    progress = blocker is null ? progress : now;
                    foreach (var overdue in model.FindAll(one => blocker is null ? now - Math.Max(one.Rank, progress) >= options.WaitNs : now >= one.Deadline))
                    {
                        model.Remove(overdue);
                        expected[overdue.Ticket] = blocker is null
                            ? "Failed: the write turn did not come within 60 ms: this member has no working majority"
                            : "Locked: member 2 has the write turn";
                    }

                    waiting.Expire(blocker, now);
                    break;
            }

            Assert.Equal((model.Count, model.FirstOrDefault().Ticket), (waiting.Count, waiting.First));
        }

        Assert.Equal(expected.Values, expected.Keys.Select(static ticket => ticket.Outcome));
        Assert.Equal(4, expected.Values.Distinct().Count());
    }

    private sealed class Ticket : WriteTicket
    {
        public string? Outcome { get; private set; }

        public override void Admit(FileView view) => Assert.Fail("a waiting ticket must not run");

        public override void End(WriteFailure? failure) => Outcome += $"{failure!.Kind}: {failure.Reason}";
    }
}
