using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// Has the members load their data protection keys one at a time. At a first start they all begin to serve at the same moment. Each would find no key and make
/// its own, and would later refuse the cookies of a key that it had not seen.
/// </summary>
internal sealed class FirstKey(IServiceProvider services, string name) : IHostedService
{
    public static bool IsKeptIn(Type context) => context.GetInterface("IDataProtectionKeyContext") is not null;

    /// <summary>Runs before the hosted service in which ASP.NET Core loads the keys.</summary>
    public Task StartAsync(CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Load(cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Load(CancellationToken cancellationToken)
    {
        if (services.GetService<IDataProtectionProvider>() is not { } protection || services.GetRequiredService<TestApplication>().IsUnderTest)
        {
            return;
        }

        DatabaseRegistration database = services.GetRequiredKeyedService<DatabaseRegistration>(name);
        database.Member.Setup.Wait(cancellationToken);
        try
        {
            database.Member.Writes.KeepTurn(true);
            using var connection = new SqliteConnection($"{new SqliteConnectionStringBuilder { DataSource = database.Path, Pooling = false }}");
            connection.Open();
            using SqliteTransaction turn = connection.BeginTransaction();
            turn.Commit();
            protection.CreateProtector(nameof(FirstKey)).Protect([0]);
        }
        catch (Exception exception) when (exception is SqliteException or CryptographicException)
        {
            // As in ASP.NET Core, a start does not depend on the keys.
            database.Member.Log.KeysNotLoaded(exception.GetBaseException().Message);
        }
        finally
        {
            database.Member.Writes.KeepTurn(false);
            database.Member.Setup.Release();
        }
    }
}
