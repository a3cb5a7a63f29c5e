using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Integrity;

public sealed class StateGuardTests
{
    [Fact]
    public void A_host_of_any_kind_is_told_once_that_its_state_is_not_to_be_trusted()
    {
        using var member = new LaggingMember();

        member.Context.Guard.Suspect("a reader found a block that is damaged");
        member.Context.Guard.Suspect("another one found it too");

        Assert.Equal(["a reader found a block that is damaged"], member.Distrusted);
    }
}
