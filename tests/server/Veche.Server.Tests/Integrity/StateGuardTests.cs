using Veche.Server.Archiving;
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

    [Fact]
    public async Task A_state_that_is_not_to_be_trusted_is_not_archived()
    {
        using var member = new LaggingMember();
        var archived = new ArchivedServer(member.Context, host: null!, others: null!, writer: null!);
        Assert.NotNull(await archived.CaptureAsync(default)).Image.Dispose();

        member.Context.Guard.Suspect("a reader found a block that is damaged");

        Assert.Null(await archived.CaptureAsync(default));
    }
}
