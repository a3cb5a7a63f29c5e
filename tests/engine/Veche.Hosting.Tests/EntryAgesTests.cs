namespace Veche.Hosting.Tests;

public sealed class EntryAgesTests
{
    [Fact]
    public void Ages_are_right_within_five_percent_after_a_week_of_a_write_a_second()
    {
        const long Last = 7 * 86_400;
        const long Second = 1_000_000_000;
        var ages = new EntryAges();
        for (long index = 1; index <= Last; index++)
        {
            ages.Note(index, index * Second);
        }

        Assert.InRange(ages.Count, 1, 1024);
        Assert.Equal(TimeSpan.Zero, ages.After(Last, 2 * Last * Second));
        Assert.All([1, 10, 60, 3600, 86_400, Last - 1], age => Assert.InRange(ages.After(Last - age - 1, Last * Second).TotalSeconds, 0.95 * age, age));
    }
}
