using System.Net.Http.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Veche.Libraries.App;

namespace Veche.Libraries.Tests;

/// <summary>The tests that an application had before it was replicated. Its settings name three members and their archive.</summary>
public sealed class WebApplicationFactoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-factory-").FullName;
    private readonly SqliteConnection _memory = new("Data Source=:memory:");

    public void Dispose()
    {
        _memory.Dispose();
        SqliteConnection.ClearAllPools();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("none")]
    [InlineData("options")]
    [InlineData("configuration")]
    [InlineData("another file")]
    [InlineData("another provider")]
    public async Task Two_applications_run_at_once_with_each_usual_swap_of_the_database(string swap)
    {
        _memory.Open();
        await using var root = new WebApplicationFactory<Program>();
        HttpClient[] clients = [.. Enumerable.Range(0, 2).Select(_ => root.WithWebHostBuilder(web => Configure(web, swap)).CreateClient())];
        using HttpResponseMessage registered = await clients[0].PostAsJsonAsync("/register", new { email = "ann@example.com", password = "Correct-horse-1" });
        registered.EnsureSuccessStatusCode();

        Assert.Equal(swap is "none" or "options" ? "2" : "1", await clients[1].GetStringAsync("/users"));
        await UntilAsync(async () => (await clients[1].GetAsync("/health")).IsSuccessStatusCode);

        // A member that stops writes what its archive lacks.
        await root.DisposeAsync();
        Assert.Equal((swap == "none", false), (File.Exists(Path.Combine(_directory, "shop.db")), Directory.Exists(Path.Combine(_directory, "data"))));
    }

    private void Configure(IWebHostBuilder web, string swap)
    {
        web.UseSetting("Replica:Archive", Path.Combine(_directory, "data", "archive"));
        web.UseSetting("Database", Path.Combine(_directory, "shop.db"));
        Members.Settings(1, [1, 2, 3], Path.Combine(_directory, "data")).ToList().ForEach(setting => web.UseSetting(setting.Key, setting.Value));
        web.ConfigureServices(services =>
        {
            if (swap == "options")
            {
                services.RemoveAll<DbContextOptions<Accounts>>().AddDbContext<Accounts>(options => options.UseSqlite(_memory));
            }
            else if (swap != "none")
            {
                services.Remove(services.Single(static service => service.ServiceType == typeof(IDbContextOptionsConfiguration<Accounts>)));
                services.AddDbContext<Accounts>(options => _ = swap switch
                {
                    "configuration" => options.UseSqlite(_memory),
                    "another file" => options.UseSqlite($"Data Source={Path.Combine(_directory, "test.db")}"),
                    _ => options.UseInMemoryDatabase(_directory),
                });
            }
        });
    }
}
