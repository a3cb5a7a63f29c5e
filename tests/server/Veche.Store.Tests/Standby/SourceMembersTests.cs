using Veche.Api.Replication;
using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

public sealed class SourceMembersTests
{
    [Theory]
    [InlineData("https://a", "https://a https://b", "https://a https://b")]
    [InlineData("https://a https://b", "https://b https://c", "https://b https://c https://a")]
    [InlineData("https://proxy", "https://a https://b", "https://proxy")]
    [InlineData("https://a", "https://127.0.0.1 https://a http://b https://localhost", "https://a")]
    [InlineData("http://127.0.0.1:1", "http://127.0.0.1:1 http://127.0.0.1:2", "http://127.0.0.1:1 http://127.0.0.1:2")]
    public void Only_URLs_like_one_in_use_are_learned(string known, string advertised, string expected) =>
        Assert.Equal(expected.Split(' '), SourceMembers.Learn(new RemoteCluster { Endpoints = { known.Split(' ') } }, advertised.Split(' ')).Endpoints);

    [Fact]
    public void The_oldest_are_forgotten()
    {
        var source = new RemoteCluster { Endpoints = { "https://m0" } };
        for (int i = 0; i < 100; i++)
        {
            source = SourceMembers.Learn(source, [$"https://m{i}", $"https://m{i + 1}"]);
        }

        Assert.Equivalent(Enumerable.Range(69, SourceMembers.MaxEndpoints).Select(static i => $"https://m{i}"), source.Endpoints, strict: true);
    }
}
