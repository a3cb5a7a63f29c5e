using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Veche.Embedding.Testing.Values;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Which results and states count as equal.</summary>
public sealed class ValueTests
{
    [Fact]
    public void Equal_data_in_another_layout_is_equal() => Assert.All(
        new (object One, object Other)[]
        {
            (new HashSet<int> { 1, 2 }, new HashSet<int> { 2, 1 }),
            (new Dictionary<(int, string), int> { [(1, "a")] = 1, [(2, "b")] = 2 },
                new ConcurrentDictionary<(int, string), int> { [(2, "b")] = 2, [(1, "a")] = 1 }),
            (new List<int>(100) { 1 }, ImmutableArray.Create(1)),
            (new PriorityQueue<string, int>([("a", 1), ("b", 2), ("c", 3)]), new PriorityQueue<string, int>([("a", 1), ("c", 3), ("b", 2)])),
            (1.0m, 1.00m),
            (new byte[] { 1, 2 }, new ReadOnlyMemory<byte>([0, 1, 2], 1, 2)),
            (Ring(1, 1), Ring(1)),
            (Ring([.. Enumerable.Range(0, 20_000)]), Ring([.. Enumerable.Range(0, 20_000)])),
        },
        static pair => Assert.Null(First(pair.One, pair.Other)));

    [Fact]
    public void A_difference_is_found_and_located() => Assert.All(
        new (object? One, object? Other, string Says)[]
        {
            (new[] { 1, 2 }, new[] { 2, 1 }, "[0] is 1, expected 2"),
            (new Stack<int>([1, 2]), new Stack<int>([2, 1]), "[0] is 2, expected 1"),
            (new Dictionary<string, int> { ["a"] = 1 }, new Dictionary<string, int>(), "[\"a\"] is 1, expected no such key"),
            (new { Order = new Reservation(1, "a", 2) }, new { Order = new Reservation(1, "a", 3) }, "Order.Count is 2, expected 3"),
            ((1, "a"), (1, "b"), "Item2 is \"a\", expected \"b\""),
            (Ring(1, 2, 3), Ring(1, 2, 4), "Next.Next.Number is 3, expected 4"),
            (new byte[] { 1 }, "a"u8.ToArray(), " is 0x01, expected `a`"),
            (new StringBuilder("a"), new StringBuilder("b"), " is \"a\", expected \"b\""),
            (JsonElement.Parse("[1]"), JsonElement.Parse("[2]"), " is [1], expected [2]"),
            (new DateOnly(2030, 1, 1), null, " is 01/01/2030, expected null"),
            (DayOfWeek.Monday, DayOfWeek.Friday, " is Monday, expected Friday"),
            (new ShipNext(), new Restock("a", 1), " is ShipNext { }, expected Restock { Sku = \"a\", Count = 1 }"),
        },
        static pair => Assert.Equal(pair.Says, First(pair.One, pair.Other)));

    [Fact]
    public void Computed_properties_without_end_are_cut_off() =>
        Assert.Equal("Endless { Next = Endless { Next = Endless { Next = Endless { Next = (Endless) } } } }",
            $"{ValueCopier.Readable(new Endless(), static _ => false)}");

    [Fact]
    public void A_state_that_is_too_large_to_compare_is_refused() =>
        Assert.Contains(
            "Ignore()",
            Assert.Throws<InvalidOperationException>(() => ValueCopier.Fields(new string[ValueCopier.MaxValues])).Message,
            StringComparison.Ordinal);

    private static string? First(object? one, object? other) =>
        Difference.Between(ValueCopier.Fields(one), ValueCopier.Fields(other)).FirstOrDefault()?.ToString();

    private static Node Ring(params int[] numbers)
    {
        Node[] nodes = [.. numbers.Select(static number => new Node { Number = number })];
        for (int i = 0; i < nodes.Length; i++)
        {
            nodes[i].Next = nodes[(i + 1) % nodes.Length];
        }

        return nodes[0];
    }

    private sealed class Node
    {
        public int Number { get; init; }

        public Node? Next { get; set; }
    }

    private sealed class Endless
    {
        public Endless Next => (Endless)MemberwiseClone();
    }
}
