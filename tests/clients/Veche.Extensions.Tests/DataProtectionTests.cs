using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>The key ring of Data Protection in a cluster.</summary>
public sealed class DataProtectionTests(OneCluster one)
{
    [Fact]
    public async Task What_one_instance_has_protected_another_one_reads()
    {
        await using ServiceProvider first = Application("ring/");
        string secret = Protector(first).Protect("a cookie");
        await using ServiceProvider second = Application("ring/");
        Assert.Equal("a cookie", Protector(second).Unprotect(secret));
        Assert.NotEmpty((await one.Cluster.Client.RangeAsync(KeyRange.Prefix("ring/key-"))).Items);
        await using ServiceProvider stranger = Application("another/");
        Assert.Throws<System.Security.Cryptography.CryptographicException>(() => Protector(stranger).Unprotect(secret));
    }

    private static IDataProtector Protector(ServiceProvider application) => application.GetRequiredService<IDataProtectionProvider>().CreateProtector("test");

    private ServiceProvider Application(string prefix)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddVecheClient(settings => settings.Change(Clusters.WithoutDeadlines).Endpoints = [one.Cluster.Endpoints[0]]);
        services.AddDataProtection().SetApplicationName("test").PersistKeysToVeche(prefix);
        return services.BuildServiceProvider();
    }
}
