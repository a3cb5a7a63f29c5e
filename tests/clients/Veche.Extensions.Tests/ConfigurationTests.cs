using Microsoft.Extensions.Configuration;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>Settings out of a cluster.</summary>
public sealed class ConfigurationTests(OneCluster one)
{
    [Fact]
    public async Task Keys_are_settings_and_changes_are_taken_while_the_application_runs()
    {
        VecheClient client = one.Cluster.Client;
        await client.PutAsync("app/Logging/LogLevel/Default", "Warning");
        await client.PutAsync("application", "of somebody else");
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("Veche:Endpoints:0", one.Cluster.Endpoints[0]), new("Logging:LogLevel:Default", "Debug")]);
        configuration.AddVeche("app/", static source => source.Client.Change(Clusters.WithoutDeadlines));
        Assert.Equal("Warning", configuration["Logging:LogLevel:Default"]);
        Assert.DoesNotContain(configuration.AsEnumerable(), static setting => setting.Value == "of somebody else");

        Task changed = NextChange(configuration);
        await client.CommitAsync(new Transaction().Then(Operation.Put("app/Logging/LogLevel/Default", "Error"), Operation.Put("app/New", "yes")));
        await changed;
        Assert.Equal(("Error", "yes"), (configuration["logging:loglevel:default"], configuration["New"]));

        changed = NextChange(configuration);
        await client.DeleteAsync("app/Logging/LogLevel/Default");
        await changed;
        Assert.Equal("Debug", configuration["Logging:LogLevel:Default"]);
    }

    [Fact]
    public async Task Without_a_cluster_the_application_does_not_start_unless_it_may()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await cluster.Client.PutAsync("late/Key", "value");
        await cluster.Members[0].StopAsync();
        void Reach(VecheConfigurationSource source)
        {
            source.Client.Endpoints = [cluster.Endpoints[0]];
            source.Client.Change(static options => Clusters.WithoutDeadlines(options) with { RetryBudget = 0 });
        }

        Exception refused = Assert.Throws<InvalidOperationException>(() => new ConfigurationBuilder().AddVeche("late/", Reach).Build());
        Assert.Contains("The settings under 'late/' cannot be read from the cluster", refused.Message, StringComparison.Ordinal);
        IConfigurationRoot configuration = new ConfigurationBuilder().AddVeche("late/", source =>
        {
            Reach(source);
            source.Optional = true;
        }).Build();
        using var owned = (IDisposable)configuration;
        Assert.Null(configuration["Key"]);
        Task changed = NextChange(configuration);
        await cluster.Members[0].StartAsync();
        await changed;
        Assert.Equal("value", configuration["Key"]);
    }

    [Theory]
    [InlineData("first", 0)]
    [InlineData("first", 9)]
    [InlineData("second", 9)]
    public async Task Settings_follow_a_restore_to_an_earlier_state(string token, int laterWrites)
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "app/Mode=old", "other=1", "app/Mode=new", "app/Added=yes");
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("Veche:Endpoints:0", member.Endpoint)]);
        configuration.AddVeche("app/", static source => source.Client.Change(Clusters.WithoutDeadlines));

        // A change that arrives shows that the provider watches. It is the same in both histories, so no resumed watch could tell them apart.
        await member.PutAsync("app/Ready=yes");
        await UntilAsync(() => configuration["Ready"] == "yes");
        string[] later = laterWrites == 0 ? [] : ["other=2", "other=3", "app/Ready=yes", .. Enumerable.Repeat("other=4", laterWrites)];
        await member.RestoreAsync(token, ["app/Mode=old", "other=1", .. later]);

        await UntilAsync(() => configuration["Mode"] == "old");
        Assert.Null(configuration["Added"]);
        await member.PutAsync("app/Mode=later");
        await UntilAsync(() => configuration["Mode"] == "later");
    }

    private static Task NextChange(IConfiguration configuration)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        configuration.GetReloadToken().RegisterChangeCallback(static state => ((TaskCompletionSource)state!).TrySetResult(), changed);
        return changed.Task;
    }
}
