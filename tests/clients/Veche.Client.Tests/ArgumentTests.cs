namespace Veche.Client.Tests;

/// <summary>What the client decides without a member.</summary>
public sealed class ArgumentTests
{
    private static readonly VecheClientOptions Valid = new() { Endpoints = ["http://127.0.0.1:1"] };
    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    [Fact]
    public void An_option_is_accepted_up_to_its_limit_and_refused_by_name_beyond()
    {
        (string Name, VecheClientOptions Accepted, VecheClientOptions Refused)[] limits =
        [
            ("Endpoints", Valid with { Endpoints = ["https://host:1"] }, Valid with { Endpoints = ["tcp://host:1"] }),
            ("Timeout", Valid with { Timeout = Tick }, Valid with { Timeout = TimeSpan.Zero }),
            ("AttemptTimeout", Valid with { AttemptTimeout = Tick }, Valid with { AttemptTimeout = TimeSpan.Zero }),
            ("ConnectTimeout", Valid with { ConnectTimeout = Tick }, Valid with { ConnectTimeout = TimeSpan.Zero }),
            ("LeaseSafetyMargin", Valid with { LeaseSafetyMargin = Tick }, Valid with { LeaseSafetyMargin = TimeSpan.Zero }),
            ("RetryDelay", Valid with { RetryDelay = Tick }, Valid with { RetryDelay = TimeSpan.Zero }),
            ("MaxRetryDelay", Valid with { MaxRetryDelay = Valid.RetryDelay }, Valid with { MaxRetryDelay = Valid.RetryDelay - Tick }),
            ("RetryBudget", Valid with { RetryBudget = 0 }, Valid with { RetryBudget = -1 }),
            ("RetryBudgetPerCall", Valid with { RetryBudgetPerCall = 0 }, Valid with { RetryBudgetPerCall = -1 }),
            ("BreakRatio", Valid with { BreakRatio = 1 }, Valid with { BreakRatio = 0 }),
            ("BreakMinimumCalls", Valid with { BreakMinimumCalls = 2 }, Valid with { BreakMinimumCalls = 1 }),
            ("BreakDuration", Valid with { BreakDuration = TimeSpan.FromSeconds(0.5) }, Valid with { BreakDuration = TimeSpan.FromSeconds(0.5) - Tick }),
            ("Password", Valid with { User = "ann", Password = "" }, Valid with { User = "ann" }),
        ];
        Assert.All(limits, static limit =>
        {
            limit.Accepted.Validate();
            Assert.Contains(limit.Name, Assert.ThrowsAny<ArgumentException>(limit.Refused.Validate).Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_concern_has_the_text_that_members_read()
    {
        TimeSpan age = TimeSpan.FromSeconds(2);
        Assert.Equal(
            "bounded:revisions=0 bounded:ms=2000 bounded:revisions=5,ms=2000 zones:1 any:2(a,b)",
            $"{ReadConcern.Bounded(0)} {ReadConcern.Bounded(age: age)} {ReadConcern.Bounded(5, age)} {WriteConcern.Zones(1)} {WriteConcern.Any(2, "a", "b")}");
        Func<object>[] refused =
        [
            static () => ReadConcern.Bounded(), static () => ReadConcern.Bounded(-1), () => ReadConcern.Bounded(age: -age), static () => WriteConcern.Zones(0),
            static () => WriteConcern.Any(0, "a"), static () => WriteConcern.Any(2, "a"), static () => WriteConcern.Any(1, ""),
            static () => WriteConcern.Any(1, "a,b"),
        ];
        Assert.All(refused, static make => Assert.ThrowsAny<ArgumentException>(make));
    }

    [Fact]
    public void A_prefix_has_exactly_the_keys_that_begin_with_it()
    {
        byte[] letters = [0, 1, 0xFE, 0xFF];
        byte[][] keys = [.. letters.SelectMany(first => letters.Select(second => new[] { first, second }).Append([first]))];
        foreach ((byte[] prefix, byte[] key) in keys.SelectMany(prefix => keys.Select(key => (prefix, key))))
        {
            KeyRange range = KeyRange.Prefix(prefix);
            bool isIn = key.AsSpan().SequenceCompareTo(range.Start.Memory.Span) >= 0
                && (range.End.Memory.Span is [0] || key.AsSpan().SequenceCompareTo(range.End.Memory.Span) < 0);
            Assert.Equal((key.AsSpan().StartsWith(prefix), key.SequenceEqual(prefix)), (isIn, range.Start.Equals((object)(Bytes)key)));
        }
    }

    [Fact]
    public async Task Wrong_arguments_are_refused_before_any_call()
    {
        await using var client = new VecheClient(Valid);
        Func<Task>[] calls =
        [
            () => client.Auth.GrantPermissionAsync("role", KeyRange.All, (KeyAccess)9),
            () => client.Maintenance.DefragmentAsync(Valid.Endpoints[0], TimeSpan.Zero),
            () => client.Maintenance.DefragmentAsync(Valid.Endpoints[0], TimeSpan.FromDays(1) + Tick),
        ];
        await Assert.AllAsync(calls, static call => Assert.ThrowsAsync<ArgumentOutOfRangeException>(call));
    }
}
