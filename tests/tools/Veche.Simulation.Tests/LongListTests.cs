using Veche.Simulation.Verdicts;

namespace Veche.Simulation.Tests;

public sealed class LongListTests
{
    [Fact]
    public void It_holds_what_was_added_in_its_order_and_nothing_behind()
    {
        var list = new LongList<int>();
        for (int i = 0; i < 2000; i++)
        {
            Assert.Equal(i, list.Count);
            Assert.Throws<ArgumentOutOfRangeException>(() => list[i]);
            list.Add(3 * i);
        }

        for (int i = 0; i < 2000; i++)
        {
            Assert.Equal(3 * i, list[i]);
        }

        Assert.Throws<ArgumentOutOfRangeException>(() => list[-1]);
        Assert.Equal(Enumerable.Range(0, 2000).Select(static i => 3 * i), list);
        list[1000] = 7;
        Assert.Equal(7, list[1000]);
    }
}
