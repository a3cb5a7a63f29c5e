using System.Reflection;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>The provider belongs to the whole process, so these tests run alone.</summary>
[Collection(nameof(ProviderTests))]
[CollectionDefinition(nameof(ProviderTests), DisableParallelization = true)]
public sealed class ProviderTests
{
    private static object? Provider => typeof(raw).GetProperty("Provider", BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null);

    /// <summary>Reflection cannot pass spans. The other tests use those calls.</summary>
    [Fact]
    public void Each_call_without_a_span_reaches_SQLite_with_its_own_arguments()
    {
        ISQLite3Provider inner = DispatchProxy.Create<ISQLite3Provider, Recorder>();
        var provider = new CheckedProvider(inner);
        MethodInfo[] methods = [.. typeof(ISQLite3Provider).GetMethods().Where(static method => !method.ReturnType.IsByRefLike
            && method.Name is not ("sqlite3_step" or "sqlite3_finalize" or "GetNativeLibraryName")
            && !method.GetParameters().Any(static parameter => (parameter.ParameterType.GetElementType() ?? parameter.ParameterType).IsByRefLike))];
        Assert.InRange(methods.Length, 80, 200);
        foreach (MethodInfo method in methods)
        {
            object?[] arguments = [.. method.GetParameters().Select(static parameter => parameter.ParameterType switch
            {
                var type when type == typeof(int) => parameter.Position + 1,
                var type when type == typeof(long) => parameter.Position + 1L,
                var type when type == typeof(nint) => (nint)(parameter.Position + 1),
                var type when type == typeof(double) => parameter.Position + 1.0,
                var type when type == typeof(uint) => (uint)parameter.Position + 1,
                _ => (object?)null,
            })];
            string expected = Recorder.Describe(method, arguments);
            method.Invoke(provider, arguments);
            Assert.Equal(expected, ((Recorder)inner).Last);
        }
    }

    [Fact]
    public void No_driver_can_replace_the_provider()
    {
        Vfs.Register();
        raw.SetProvider(new SQLite3Provider_e_sqlite3());
        Assert.IsType<CheckedProvider>(Provider);
        Assert.Equal(((ISQLite3Provider)new SQLite3Provider_e_sqlite3()).GetNativeLibraryName(), raw.GetNativeLibraryName());
    }

    [Fact]
    public async Task A_new_connection_restores_a_provider_that_was_replaced()
    {
        await using Databases members = await Databases.StartAsync(1);
        ReplaceProvider();

        Assert.Equal("1", await members.RunAsync(1, "INSERT INTO t VALUES (1) RETURNING v"));
        Assert.IsType<CheckedProvider>(Provider);
    }

    [Fact]
    public async Task No_transaction_begins_through_another_provider()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection connection = members.Open(1);
        await Sql.OnThread(() => connection.Run("INSERT INTO t VALUES (1)"));
        ReplaceProvider();

        await Assert.ThrowsAsync<SqliteException>(() => Sql.OnThread(() => connection.Run("INSERT INTO t VALUES (2)")));
        Assert.IsType<CheckedProvider>(Provider);
        Assert.Equal("1,3", await Sql.OnThread(() => connection.Run("INSERT INTO t VALUES (3); SELECT v FROM t")));
    }

    /// <summary>Has the effect of a thread that began to set a provider before the freeze, and finishes now.</summary>
    private static void ReplaceProvider()
    {
        raw.FreezeProvider(false);
        raw.SetProvider(new SQLite3Provider_e_sqlite3());
        raw.FreezeProvider(true);
    }

    public class Recorder : DispatchProxy
    {
        public string? Last { get; private set; }

        public static string Describe(MethodInfo method, object?[] arguments) =>
            $"{method}: {string.Join(',', arguments.Zip(method.GetParameters()).Select(static one => one.Second.ParameterType.IsPrimitive ? one.First : null))}";

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Last = Describe(targetMethod!, args!);
            foreach (ParameterInfo result in targetMethod!.GetParameters().Where(static parameter => parameter.ParameterType.IsByRef))
            {
                args![result.Position] = DefaultOf(result.ParameterType.GetElementType()!);
            }

            return DefaultOf(targetMethod.ReturnType);
        }

        private static object? DefaultOf(Type type) => type.IsValueType && type != typeof(void) ? Activator.CreateInstance(type) : null;
    }
}
