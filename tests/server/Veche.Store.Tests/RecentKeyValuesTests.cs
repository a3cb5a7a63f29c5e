using System.Text;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests;

/// <summary>What the store remembers of keys is right, and bounded, whatever they become.</summary>
public sealed class RecentKeyValuesTests
{
    [Theory]
    [InlineData(1, 50)]
    [InlineData(2, 5_000)]
    [InlineData(3, 60_000)]
    public void What_is_remembered_is_what_was_said_last(int seed, int keys)
    {
        var random = new Random(seed);
        var recent = new RecentKeyValues();
        Dictionary<string, KeyValue?> expected = [];
        int known = 0;
        for (int step = 1; step <= 200_000; step++)
        {
            string key = $"key/{random.Next(keys)}";
            if (random.Next(4) == 0)
            {
                if (recent.TryGet(Encoding.UTF8.GetBytes(key), out CurrentRecord found))
                {
                    Assert.Equal(expected[key], found.Kv);
                    known++;
                }

                continue;
            }

            KeyValue? now = random.Next(10) == 0 ? null : Of(key, step, random.Next(100) == 0 ? random.Next(5_000) : random.Next(300));
            recent.Set(Encoding.UTF8.GetBytes(key), now);
            expected[key] = now;
        }

        Assert.InRange(known, 1_000, 50_000);
    }

    [Fact]
    public void A_few_keys_are_all_remembered_however_often_they_change()
    {
        var recent = new RecentKeyValues();
        for (int step = 1; step <= 300_000; step++)
        {
            string key = $"key/{step % 1_000}";
            recent.Set(Encoding.UTF8.GetBytes(key), Of(key, step, 100));
        }

        Assert.All(Enumerable.Range(0, 1_000), number =>
            Assert.True(recent.TryGet(Encoding.UTF8.GetBytes($"key/{number}"), out CurrentRecord found) && found.Kv is not null));
    }

    [Fact]
    public void A_key_that_has_become_too_large_is_forgotten_and_known_again_when_it_is_small()
    {
        byte[] key = "grows"u8.ToArray();
        var recent = new RecentKeyValues();
        recent.Set(key, Of("grows", 1, 10));
        recent.Set(key, Of("grows", 2, 2 << 20));
        Assert.False(recent.TryGet(key, out _));

        recent.Set(key, Of("grows", 3, 10));
        Assert.True(recent.TryGet(key, out CurrentRecord found));
        Assert.Equal(3, found.Kv!.ModRevision);
    }

    private static KeyValue Of(string key, long revision, int bytes) =>
        new() { Key = ByteString.CopyFromUtf8(key), ModRevision = revision, Value = ByteString.CopyFrom(new byte[bytes]) };
}
