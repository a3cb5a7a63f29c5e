using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Writing;

namespace Veche.Server.Tests.Writes;

/// <summary>Random prefixes and requests, against a model that looks at every key.</summary>
public sealed class PrefixProfileTests
{
    private static readonly string[] WeakestFirst = ["majority", "4", "5", "majority+applied", "zones:2", "zones:3", "any:1(a)", "all", "all+applied"];

    [Fact]
    public void A_write_gets_the_concerns_of_all_keys_that_it_may_change()
    {
        string[] keys = [.. "abcd".SelectMany(static first => "abcd".Select(second => $"{first}{second}").Prepend($"{first}"))];
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            string Key() => new(random.GetItems<char>("abc", random.Next(1, 3)));
            Dictionary<string, int> ranks = new[] { "", Key(), Key(), Key() }.Distinct().ToDictionary(prefix => prefix, _ => random.Next(WeakestFirst.Length));
            string prefixes = string.Join(';', ranks.Where(static pair => pair.Key != "").Select(static pair => $"{pair.Key}={WeakestFirst[pair.Value]}"));
            var settings = new WriteSettings("", prefixes, WeakestFirst[ranks[""]]);
            int RankOf(string key) => ranks.Where(pair => key.StartsWith(pair.Key, StringComparison.Ordinal)).MaxBy(static pair => pair.Key.Length).Value;

            (string written, string start, string end) = (Key(), Key(), random.GetItems(["", "\0", Key(), Key()], 1)[0]);
            int[] ofRange = [.. keys.Where(key => string.CompareOrdinal(key, start) > 0 && (end == "\0" || string.CompareOrdinal(key, end) < 0))
                .Append(start).Select(RankOf)];
            var put = new PutRequest { Key = B(written) };
            var deletion = new DeleteRangeRequest { Key = B(start), RangeEnd = B(end) };
            var both = new TxnRequest
            {
                Success = { new RequestOp { RequestRange = new() { Key = B(Key()) } }, new RequestOp { RequestPut = put } },
                Failure = { new RequestOp { RequestTxn = new() { Success = { new RequestOp { RequestDeleteRange = deletion } } } } },
            };

            void Check(int[] expected, Command command) => Assert.Equal(
                expected.Select(static rank => WeakestFirst[rank]).ToHashSet(), settings.For(command).Select(static concern => $"{concern}").ToHashSet());
            Check([RankOf(written)], new Command { Put = put });
            Check(ofRange, new Command { DeleteRange = deletion });
            Check([RankOf(written), .. ofRange], new Command { Txn = both });
        }
    }
}
