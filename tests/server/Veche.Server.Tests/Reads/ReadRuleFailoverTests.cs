using Veche.Api;
using Veche.Server.Semantics;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Reads;

public sealed class ReadRuleFailoverTests
{
    [Theory]
    [InlineData("cache/a", false, false)]
    [InlineData("leased/a", false, true)]
    [InlineData("other", false, true)]
    [InlineData("other", true, false)]
    public async Task A_sick_member_sends_on_the_reads_whose_own_rule_needs_the_leader(string key, bool isSerializable, bool isSentOn)
    {
        using var member = new LaggingMember(static options => options with { ReadRules = ReadRules.Parse("cache/=stale;leased/=lease", "") });
        member.Availability = Replica.Health.Availability.CutOff;
        var gate = new AvailabilityGate(member.Context);
        var call = new LaggingMember.CallContext("test", [new(MetadataNames.CanFailOver, "true")]);
        var range = new RangeRequest { Key = B(key), Serializable = isSerializable };
        foreach (object request in new object[] { range, new TxnRequest { Success = { new RequestOp { RequestRange = range } } } })
        {
            Exception? refusal = await Record.ExceptionAsync(
                () => gate.RunAsync(request, call, static (_, _) => Task.FromResult("served")));

            Assert.Equal(isSentOn ? typeof(Grpc.Core.RpcException) : null, refusal?.GetType());
        }
    }
}
