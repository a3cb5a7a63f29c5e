using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests;

public sealed class StepContextTests
{
    /// <summary>After a forced cluster, the only voter's wrong hash of that time would count as a majority's.</summary>
    [Theory]
    [InlineData(4, 0)]
    [InlineData(6, 3)]
    public void A_state_check_is_not_decided_by_voters_that_came_after_it(long checkIndex, int voters) =>
        Assert.Equal(voters, new StepContext(0, Self, Self, Three) { MembersIndex = 5 }.VotersOn(checkIndex).Length);
}
