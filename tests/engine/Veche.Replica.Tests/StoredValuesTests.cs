using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Raft;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests;

/// <summary>Comparers survive a snapshot, and only stored values that all members have are compared.</summary>
public sealed partial class StoredValuesTests
{
    private static readonly StringComparer?[] Comparers = [null, StringComparer.Ordinal, StringComparer.OrdinalIgnoreCase, StringComparer.InvariantCulture];
    private static readonly string[] Names = ["Zo\u00EB", "Zoe\u0308", "a", "A", "B", "", "\0", "\"},"];
    private static readonly Comparer<int> Descending = Comparer<int>.Create(static (one, other) => other.CompareTo(one));

    [Fact]
    public void Each_collection_gets_its_comparer_back()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            Keyed saved = Draw(random, filled: true);
            Keyed initial = Draw(random, filled: false);
            using var bytes = new MemoryStream();
            using IStateImage image = new Holder<Keyed>(initial, saved).Capture();
            image.WriteTo(bytes);
            bytes.Position = 0;
            var loaded = new Holder<Keyed>(initial, initial) { VerifiesLoad = true };
            loaded.Restore(bytes, new LogPosition(1, 1));

            Assert.Equal(ComparersOf(saved), ComparersOf(loaded.State));
            Assert.Equal(saved.Sorted.Keys, loaded.State.Sorted.Keys);
            Assert.Equal([2, 1], loaded.State.Ranks.Keys);

            // As earlier versions read it.
            using var json = JsonDocument.Parse(bytes.ToArray());
            Assert.Equal(saved.Tags.Count, json.RootElement.GetProperty("Tags").GetArrayLength());
        }
    }

    [Fact]
    public void Computed_properties_do_not_count_and_a_difference_is_named()
    {
        static HashReport<byte> Of(ulong member, long balance) => Hash(new Holder<Plain>(null!, new Plain([new Savings(balance)])), member);

        Assert.Equal(Of(1, 5).Stored, Of(2, 5).Stored);
        var vote = new HashVote<byte>(1, 0, 0);
        vote.Opened(0, 0);
        vote.Reported(Of(2, 5), [1, 2, 3]);
        vote.Reported(Of(3, 5), [1, 2, 3]);
        Assert.EndsWith("first in $state.Accounts[]:savings.Balance", vote.Reported(Of(1, 6), [1, 2, 3])!.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void Different_shapes_are_compared_on_what_is_active(long balance)
    {
        var old = new Holder<Plain>(null!, new Plain([new Savings(5)]));
        var next = new Holder<Extended>(null!, new Extended([new Savings(balance)], ["new"]));
        ReadOnlyMemory<byte> activation = old.Activation([old.Own])!.Value.Memory;
        TypedStateMachineTests.Apply(old, activation);
        TypedStateMachineTests.Apply(next, activation);
        Assert.Equal(Hash(old, 1).Format, Hash(next, 2).Format);
        Assert.Equal(balance == 5, Hash(old, 1).Stored == Hash(next, 2).Stored);
    }

    private static HashReport<byte> Hash(IStateMachine machine, ulong member) =>
        new StateHasher(machine, StateComparison.AnyOrder).Capture(new MemberId(member), 0, null, CancellationToken.None)();

    private static object?[] ComparersOf(Keyed state) =>
        [state.Sorted.KeyComparer, state.Sorted.First().Value.KeyComparer, state.Tags.KeyComparer, state.Mutable.Comparer, state.Hashed.Contains("b")];

    private static Keyed Draw(Random random, bool filled)
    {
        string[] names = filled ? Names : [];
        StringComparer? Any() => Comparers[random.Next(Comparers.Length)];
        var inner = names.ToImmutableSortedSet(Any());
        return new Keyed(
            ImmutableSortedDictionary.Create<string, ImmutableSortedSet<string>>(Any()).SetItems(names.Select(name => KeyValuePair.Create(name, inner))),
            names.ToImmutableHashSet(Any()),
            new SortedSet<string>(names, Any()),
            ImmutableSortedDictionary.Create<int, long>(Descending).Add(1, 1).Add(2, 2))
        {
            Tags = names.ToImmutableSortedSet(Any()),
        };
    }

    private sealed record Keyed(
        ImmutableSortedDictionary<string, ImmutableSortedSet<string>> Sorted, IImmutableSet<string> Hashed, SortedSet<string> Mutable,
        ImmutableSortedDictionary<int, long> Ranks)
    {
        public required ImmutableSortedSet<string> Tags { get; init; }
    }

    [JsonDerivedType(typeof(Savings), "savings")]
    private abstract record Account;

    private sealed record Savings(long Balance) : Account
    {
        public string Label => $"{Balance} {Guid.NewGuid()}";
    }

    private record Plain(ImmutableList<Account> Accounts)
    {
        public IEnumerable<Guid> Drawn => Accounts.Select(static _ => Guid.NewGuid());
    }

    private sealed record Extended(ImmutableList<Account> Accounts, string[] Notes) : Plain(Accounts);

    private sealed class Holder<T> : ImmutableStateMachine<T>
    {
        public Holder(T initial, T now)
            : base(initial, HeldFormats.Default) => State = now;
    }

    [JsonSerializable(typeof(Keyed)), JsonSerializable(typeof(Plain)), JsonSerializable(typeof(Extended))]
    private sealed partial class HeldFormats : JsonSerializerContext;
}
