using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Client;

namespace Veche.Aspire.Tests;

/// <summary>AppHosts that Aspire's own orchestrator starts, with the veche command of this build.</summary>
public sealed class AppHostTests
{
    /// <summary>For whoever waits for what does not come.</summary>
    private readonly CancellationToken _patience = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_member_starts_with_the_application_and_is_found_by_its_connection_string()
    {
        await using IDistributedApplicationTestingBuilder builder = AppHost();
        builder.AddVeche("veche", ThisBuild);
        await using DistributedApplication app = await builder.BuildAsync(_patience);
        await app.StartAsync(_patience);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("veche", _patience);

        await using VecheClient client = await ClientAsync(app);
        await client.PutAsync("k", "v", cancellationToken: _patience);
        Assert.Equal("v", (await client.GetAsync("k", cancellationToken: _patience))?.Value.ToString());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_members_go_on_without_one_which_comes_back_with_its_data()
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("veche-aspire-");
        try
        {
            await using IDistributedApplicationTestingBuilder builder = AppHost();
            builder.AddVeche("veche", options =>
            {
                ThisBuild(options);
                options.Members = 3;
                options.DataDirectory = data.FullName;
                options.Port = TestPorts.Free(6)[0];
            });
            await using DistributedApplication app = await builder.BuildAsync(_patience);
            await app.StartAsync(_patience);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("veche", _patience);
            await using VecheClient client = await ClientAsync(app);
            await client.PutAsync("k", "v", cancellationToken: _patience);

            Assert.True((await app.ResourceCommands.ExecuteCommandAsync("veche-m1", KnownResourceCommands.StopCommand, _patience)).Success);
            await app.ResourceNotifications.WaitForResourceAsync("veche-m1", KnownResourceStates.TerminalStates, _patience);
            Assert.Equal("v", (await client.GetAsync("k", cancellationToken: _patience))?.Value.ToString());

            Assert.True((await app.ResourceCommands.ExecuteCommandAsync("veche-m1", KnownResourceCommands.StartCommand, _patience)).Success);
            await app.ResourceNotifications.WaitForResourceAsync("veche-m1", KnownResourceStates.Running, _patience);
            string address = app.GetEndpoint("veche-m1", "client").ToString().TrimEnd('/');
            await using var first = new VecheClient(Clusters.ClientOptions(address));
            Assert.Equal("v", (await first.GetAsync("k", cancellationToken: _patience))?.Value.ToString());
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    /// <summary>There may be no engine for containers here, so this is what the orchestrator would be asked for.</summary>
    [Fact]
    public async Task With_an_image_members_are_containers()
    {
        await using IDistributedApplicationTestingBuilder builder = AppHost();
        builder.AddVeche("veche", static options => (options.Image, options.Port) = ("veche:0.1.0", 30100));
        ContainerResource member = Assert.Single(builder.Resources.OfType<ContainerResource>());
        Assert.True(member.TryGetContainerImageName(out string? image));
        Assert.Equal(("veche-m1", "veche:0.1.0"), (member.Name, image));
        Assert.Equal(
            [(30100, 2379), (30101, 2380)],
            member.Annotations.OfType<EndpointAnnotation>().Select(static endpoint => (endpoint.Port ?? 0, endpoint.TargetPort ?? 0)));
    }

    [Fact]
    public async Task Options_that_make_no_sense_are_refused_with_what_to_do()
    {
        await using IDistributedApplicationTestingBuilder builder = AppHost();
        Assert.Contains("Set Port", Refusal(static options => (options.Members, options.DataDirectory) = (3, "data")));
        Assert.Contains("Leave out DataDirectory", Refusal(static options => (options.Image, options.DataDirectory) = ("veche:0.1.0", "data")));
        Assert.Contains("Members", Refusal(static options => options.Members = 0));
        Assert.Contains("Port", Refusal(static options => options.Port = 65535));
        Assert.Empty(builder.Resources.OfType<VecheResource>());

        string Refusal(Action<VecheClusterOptions> configure) => Assert.ThrowsAny<ArgumentException>(() => builder.AddVeche("veche", configure)).Message;
    }

    private static IDistributedApplicationTestingBuilder AppHost()
    {
        IDistributedApplicationTestingBuilder builder = DistributedApplicationTestingBuilder.Create();
        builder.Services.AddLogging(static logs => logs.ClearProviders());
        return builder;
    }

    private static void ThisBuild(VecheClusterOptions options)
    {
        options.Program = "dotnet";
        options.ProgramArguments.Add(Path.Combine(AppContext.BaseDirectory, "veche.dll"));
    }

    private async Task<VecheClient> ClientAsync(DistributedApplication app) =>
        new((await app.GetConnectionStringAsync("veche", _patience))!.Split(','));
}
