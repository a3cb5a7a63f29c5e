using System.Runtime;
using Veche.Cli;
using Veche.Cli.Input;
using Veche.Cli.Memory;
using Veche.Cli.Proxies;
using Veche.Remote;

// Background collections do not compact the heap.
GCSettings.LatencyMode = GCLatencyMode.Batch;

using WindowsConsole? console = WindowsConsole.UseUtf8();
try
{
    // These take etcd's flags, in etcd's forms, so they have parsers of their own. Under etcd's name, the whole command line is etcd's.
    return await (args switch
    {
        [GatewayCommand.Name, .. var flags] => GatewayCommand.RunAsync(flags),
        [GrpcProxyCommand.Name, .. var flags] => GrpcProxyCommand.RunAsync(flags),
        _ when CalledAs.Name == "etcd" => ServeCommand.RunAsync(args),
        ["serve", .. var flags] => ServeCommand.RunAsync(flags),
        _ => RunCommandAsync(args),
    }).ConfigureAwait(false);
}
catch (CommandFailedException exception)
{
    await Console.Error.WriteLineAsync($"veche: {exception.Message}").ConfigureAwait(false);
    return exception.Code;
}
catch (Exception exception) when (exception.GetBaseException() is DllNotFoundException missing)
{
    await Console.Error.WriteLineAsync(
        $"veche: a native library is missing. Keep all files of the release in {AppContext.BaseDirectory}. {missing.Message}").ConfigureAwait(false);
    return ExitCode.Refused;
}

static Task<int> RunCommandAsync(string[] arguments)
{
    RoomyCollector.EnsureFor(arguments);
    return CommandLine.RunAsync(RawArguments.Restore(arguments));
}
