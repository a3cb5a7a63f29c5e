using Veche.Hosting.Peers;
using Veche.Raft;

namespace Veche.Hosting.Tests;

public sealed class PeerCallsTests
{
    [Theory]
    [InlineData("01", 1)]
    [InlineData("010203", 1)]
    [InlineData("020304", 2)]
    [InlineData("02", 9)]
    [InlineData("", 9)]
    public async Task A_call_goes_to_its_prefix_and_any_other_to_the_application(string request, byte answer)
    {
        var application = new PeerCalls(null);
        application.Add(Call("", 9));
        var calls = new PeerCalls(application);
        calls.Add(Call("01", 1), null, Call("0203", 2));

        Assert.Equal([answer], (await calls.HandleAsync(new MemberId(1), Convert.FromHexString(request), CancellationToken.None)).ToArray());
    }

    [Theory]
    [InlineData("02")]
    [InlineData("0203")]
    [InlineData("020304")]
    public void Prefixes_must_not_overlap(string prefix) => Assert.Throws<ArgumentException>(() => new PeerCalls(null).Add(Call("0203", 1), Call(prefix, 2)));

    private static PeerCall Call(string prefix, byte answer) => new(Convert.FromHexString(prefix), (_, _, _) => new(new[] { answer }));
}
