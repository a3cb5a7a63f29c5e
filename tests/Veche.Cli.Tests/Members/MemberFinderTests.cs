using Veche.Api;
using Veche.Cli.Members;
using Veche.Remote;

namespace Veche.Cli.Tests.Members;

public sealed class MemberFinderTests
{
    private static readonly Member[] Members =
    [
        new() { ID = 0xa, Name = "m1" },
        new() { ID = 0x1234, Name = "a" },
        new() { ID = 0x55, Name = "beef" },
        new() { ID = 0x66 },
        new() { ID = 0x77, Name = "twin" },
        new() { ID = 0x88, Name = "twin" },
    ];

    [Theory]
    [InlineData("m1", 0xa)]
    [InlineData("1234", 0x1234)]
    [InlineData("0000000000001234", 0x1234)]
    [InlineData("beef", 0x55)]
    [InlineData("66", 0x66)]
    public void Names_and_ids_are_both_understood(string word, ulong id) => Assert.Equal(id, MemberFinder.Find(Members, word)?.ID);

    [Theory]
    [InlineData("a", "'a' may be the id of m1 (a) or the name of 1234: say m1 or 1234")]
    [InlineData("twin", "'twin' may be the name of 77 or the name of 88: say 77 or 88")]
    public void A_word_with_two_readings_is_refused_with_both(string word, string said) =>
        Assert.Equal(said, Assert.Throws<CommandFailedException>(() => MemberFinder.Find(Members, word)).Message);

    [Fact]
    public void Nobody_is_nobody() => Assert.Null(MemberFinder.Find(Members, "m9"));
}
