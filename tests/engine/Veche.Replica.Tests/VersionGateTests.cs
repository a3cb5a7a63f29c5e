namespace Veche.Replica.Tests;

public sealed class VersionGateTests
{
    [Fact]
    public void Old_and_silent_members_keep_the_gate_closed()
    {
        (int, string?)[] answers = [(1, "new"), (2, "old"), (3, null)];
        List<VersionObstacle<int, string>> expected = [new(2, "old"), new(3, null)];
        Assert.Equal(expected, VersionGate.Obstacles<int, string>(answers, static version => version != "old"));
    }
}
