using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Mistakes in an immutable state are refused before they are active, or never.</summary>
public sealed partial class ImmutableStateTests
{
    [Fact]
    public async Task A_mutable_collection_starts_no_cluster_and_stops_none()
    {
        await using var cluster = new Cluster<Journal>(1) { Options = static options => options with { IsolatesFailures = true } };
        Assert.Contains("$state is a List", (await Assert.ThrowsAsync<HostStartException>(() => cluster.StartAsync(1))).Message, StringComparison.Ordinal);

        cluster.Options = static options => options;
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Deposit(1));
        cluster.Options = static options => options with { IsolatesFailures = true };
        await cluster.RestartAsync(1);
        await cluster.StartAsync(2);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        Assert.Equal(2, await cluster[2].ProposeAsync(new Deposit(1)));
    }

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void A_mutable_collection_is_refused_only_of_a_founder_that_verifies_its_code(bool joins, bool verifies, bool isRefused)
    {
        var settings = new ReplicaSettings { Id = 1, ClusterId = 1, Members = { ["1"] = "localhost:1" }, InMemory = true, IsolatesFailures = true };
        ReplicaHostOptions options = settings.ToOptions() with { Join = joins, VerifiesReplay = verifies };
        Assert.Equal(isRefused ? typeof(HostStartException) : null, Record.Exception(() => FirstStart.Check(new Journal(), options))?.GetType());
        FirstStart.Check(code: null, options);
    }

    [Fact]
    public async Task A_property_that_one_member_has_filled_during_the_deployment_is_not_activated()
    {
        bool counts = false;
        await using var cluster = new Cluster<Counter>(2)
        {
            Services = (_, services) => services.AddSingleton<JsonSerializerContext>(counts ? SumFormats.Default : WithoutCount.Default),
            Options = static options => options with { HoldsActivation = true },
        };
        async Task DeployAsync(int member)
        {
            await cluster[member].SnapshotAsync();
            await cluster.RestartAsync(member);
        }

        await cluster.StartAsync(1, 2);
        await cluster.ConnectedAsync();
        await cluster[1].ActivateAsync();
        counts = true;
        await DeployAsync(1);
        await cluster[1].ProposeAsync(new Deposit(5));
        await DeployAsync(2);
        Assert.Contains("$state.Count is new", (await Assert.ThrowsAsync<RefusedException>(() => cluster[2].ActivateAsync())).Message, StringComparison.Ordinal);

        counts = false;
        await DeployAsync(1);
        Assert.Equal(10, await cluster[1].ProposeAsync(new Deposit(5)));
    }

    private sealed class Journal : ImmutableStateMachine<List<long>>
    {
        public Journal()
            : base([], SumFormats.Default) => Handle("deposit", (Deposit deposit) => (long)(State = [.. State, deposit.Amount]).Count);
    }

    private sealed record Sums
    {
        public long Total { get; set; }

        /// <summary>The attribute lets <see cref="WithoutCount"/> drop it.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
        public long Count { get; set; }
    }

    private sealed class Counter : ImmutableStateMachine<Sums>
    {
        public Counter(JsonSerializerContext formats)
            : base(new Sums(), formats) =>
            Handle("deposit", (Deposit deposit) => (State = new Sums { Total = State.Total + deposit.Amount, Count = State.Count + 1 }).Total);
    }

    [JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(List<long>)), JsonSerializable(typeof(Sums))]
    private sealed partial class SumFormats : JsonSerializerContext;

    /// <summary>Stands for the release whose state has no count.</summary>
    private sealed class WithoutCount() : JsonSerializerContext(null), IJsonTypeInfoResolver
    {
        public static WithoutCount Default { get; } = new();

        protected override JsonSerializerOptions? GeneratedSerializerOptions => null;

        public override JsonTypeInfo? GetTypeInfo(Type type) => GetTypeInfo(type, Options);

        public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
        {
            JsonTypeInfo info = new DefaultJsonTypeInfoResolver().GetTypeInfo(type, options);
            if (type == typeof(Sums))
            {
                info.Properties.RemoveAt(1);
            }

            return info;
        }
    }
}
