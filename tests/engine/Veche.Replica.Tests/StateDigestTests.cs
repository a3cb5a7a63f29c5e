using System.IO.Compression;
using System.Text;
using System.Text.Json.Serialization;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests;

public sealed partial class StateDigestTests
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public void A_compressed_state_is_compared_only_exactly(bool compresses, bool isExact, bool isComparable)
    {
        using var digest = new StateDigest(isExact, shape: null, CancellationToken.None);
        using (Stream destination = compresses ? new GZipStream(digest, CompressionLevel.Fastest, leaveOpen: true) : Stream.Null)
        {
            (compresses ? destination : digest).Write("state"u8);
        }

        digest.Complete();
        Assert.Equal(isComparable, digest.IsComparable);
    }

    [Theory]
    [InlineData(true, """{"Stock":{"a":1,"b":2}}""", """{"Stock":{"b":2,"a":1}}""")]
    [InlineData(true, """{"Tags":["a","b"]}""", """{"Tags":["b","a"]}""")]
    [InlineData(true, """{"Unknown":[{"a":1},{"b":2}]}""", """{"Unknown":[{"b":2},{"a":1}]}""")]
    [InlineData(true, "{\"a\":1}\n{\"b\":2}", "{\"b\":2}\n{\"a\":1}")]
    [InlineData(true, "a=1;b=2;", "b=2;a=1;")]
    [InlineData(false, """{"Queue":["a","b"]}""", """{"Queue":["b","a"]}""")]
    [InlineData(false, """{"Stock":{"a":1,"b":2}}""", """{"Stock":{"a":2,"b":1}}""")]
    [InlineData(false, """{"Stock":{"a":8959}}""", """{"Stock":{"a":8995}}""")]
    [InlineData(false, """{"Unknown":[[1,2],[3]]}""", """{"Unknown":[[1],[2,3]]}""")]
    [InlineData(false, """{"Tags":["a","a"]}""", """{"Tags":["b","b"]}""")]
    [InlineData(false, "a=1;b=2;", "a=1;b=3;")]
    public void Only_an_order_that_means_nothing_is_ignored(bool isEqual, string one, string other)
    {
        Assert.Equal(isEqual, Hash(one) == Hash(other));
        Assert.NotEqual(Hash(one, isExact: true), Hash(other, isExact: true));
    }

    [Fact]
    public void Values_may_lie_across_blocks()
    {
        string[] pairs = [.. Enumerable.Range(0, 5000).Select(static i => $"\"{new string('k', i == 7 ? 300_000 : 20)}{i}\":{i}")];
        ulong Of(IEnumerable<string> stock) => Hash($"{{\"Stock\":{{{string.Join(',', stock)}}}}}");
        Assert.Equal(Of(pairs), Of(pairs.AsEnumerable().Reverse()));
        Assert.NotEqual(Of(pairs), Of([.. pairs[..^1], pairs[^1].Replace(":4999", ":9994", StringComparison.Ordinal)]));
    }

    private static ulong Hash(string saved, bool isExact = false)
    {
        using var digest = new StateDigest(isExact, JsonShape.Of(DigestFormats.Default.State), CancellationToken.None);
        digest.Write(Encoding.UTF8.GetBytes(saved));
        return digest.Complete();
    }

    private sealed record State(Dictionary<string, int> Stock, HashSet<string> Tags, List<string> Queue);

    [JsonSerializable(typeof(State))]
    private sealed partial class DigestFormats : JsonSerializerContext;
}
