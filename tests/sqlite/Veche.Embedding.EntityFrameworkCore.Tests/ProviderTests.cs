using System.Reflection;
using System.Runtime.Loader;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

public sealed class ProviderTests
{
    /// <summary>Reflection cannot pass spans. The other tests use those calls.</summary>
    [Fact]
    public void Each_call_without_a_span_reaches_SQLite_with_its_own_arguments()
    {
        ISQLite3Provider inner = DispatchProxy.Create<ISQLite3Provider, Recorder>();
        var provider = new CheckedProvider(inner);
        MethodInfo[] methods = [.. typeof(ISQLite3Provider).GetMethods().Where(static method => !method.ReturnType.IsByRefLike
            && method.Name is not ("sqlite3_step" or "sqlite3_finalize")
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
        Assert.IsType<CheckedProvider>(typeof(raw).GetProperty("Provider", BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null));
    }

    /// <summary>Lifting the freeze stands for a thread that had passed its check already.</summary>
    [Fact]
    public void The_driver_has_set_its_own_provider_before_ours_is_installed()
    {
        var process = new FreshStatics();
        const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        process.CopyOf(typeof(CheckedProvider)).GetMethod(nameof(CheckedProvider.Install))!.Invoke(null, []);

        process.CopyOf(typeof(raw)).GetMethod(nameof(raw.FreezeProvider))!.Invoke(null, [false]);
        ((IDisposable)Activator.CreateInstance(process.CopyOf(typeof(SqliteConnection)))!).Dispose();

        Assert.IsType(process.CopyOf(typeof(CheckedProvider)), process.CopyOf(typeof(raw)).GetProperty("Provider", Static)!.GetValue(null));
    }

    /// <summary>Loads the SQLite libraries a second time, as a new process would.</summary>
    private sealed class FreshStatics : AssemblyLoadContext
    {
        public Type CopyOf(Type type) => LoadFromAssemblyName(type.Assembly.GetName()).GetType(type.FullName!, throwOnError: true)!;

        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name!.Contains("sqlite", StringComparison.OrdinalIgnoreCase)
            ? LoadFromAssemblyPath(Default.LoadFromAssemblyName(assemblyName).Location)
            : null;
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
