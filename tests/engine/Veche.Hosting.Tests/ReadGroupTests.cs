using Microsoft.Extensions.Time.Testing;

namespace Veche.Hosting.Tests;

public sealed class ReadGroupTests
{
    private const long PaceNs = 5_000_000;

    [Fact]
    public void A_round_takes_all_that_gathered_on_their_strictest_terms_and_beyond_two_rounds_keeps_a_pace()
    {
        var random = new Random(1);
        var time = new FakeTimeProvider();
        var clock = new MemberClock(time);
        var group = new ReadGroup(allowLease: false);
        List<long> allowed = [];
        (int underWay, long beganNs, bool isSlow) = (0, 0, false);
        for (int step = 0; step < 1500; step++)
        {
            time.Advance(TimeSpan.FromMilliseconds(random.Next(3)));
            bool mayBegin = underWay < 2 || (underWay < 64 && clock.NowNs >= beganNs + PaceNs);
            Assert.Equal((mayBegin, allowed.Append(long.MaxValue).Min()), (group.MayBegin(clock), group.MaxEntriesBehind));
            Assert.Equal(isSlow && allowed.Count > 0 && underWay < 64 ? beganNs + PaceNs : long.MaxValue, group.DueNs);
            if (underWay > 0 && random.Next(step < 200 ? 3 : 30) == 0)
            {
                (underWay, isSlow) = (underWay - 1, random.Next(2) == 0);
                group.End(PaceNs + (isSlow ? 1 : 0));
            }
            else if (mayBegin && allowed.Count > 0)
            {
                Assert.Equal(allowed.Count, group.Take([], clock.NowNs).Count);
                (underWay, beganNs, allowed) = (underWay + 1, clock.NowNs, []);
            }
            else
            {
                allowed.Add(random.Next(9));
                group.Add(ReadWaiter.Rent(0), allowed[^1]);
            }
        }
    }
}
