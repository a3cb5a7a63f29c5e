using System.Runtime;
using Veche.Cli;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Memory;
using Veche.Cli.Proxies;

// Background collections do not compact the heap.
GCSettings.LatencyMode = GCLatencyMode.Batch;

using WindowsConsole? console = WindowsConsole.UseUtf8();
string calledAs = CalledAs.Name;
if (args.Length > 0 && args[0] == GatewayCommand.Name)
{
    // Its flags are etcd's too, under either name.
    return await GatewayCommand.RunAsync(args[1..]).ConfigureAwait(false);
}

if (args.Length > 0 && args[0] == GrpcProxyCommand.Name)
{
    return await GrpcProxyCommand.RunAsync(args[1..]).ConfigureAwait(false);
}

if (calledAs == "etcd")
{
    // Under etcd's name it takes etcd's command line.
    return await ServeCommand.RunAsync(args).ConfigureAwait(false);
}

if (args.Length > 0 && args[0] == "serve")
{
    // Its flags are etcd's, in etcd's forms; they have a parser of their own.
    return await ServeCommand.RunAsync(args[1..]).ConfigureAwait(false);
}

RoomyCollector.EnsureFor(args);

try
{
    return await CommandLine.RunAsync(RawArguments.Restore(args)).ConfigureAwait(false);
}
catch (CommandFailedException exception)
{
    await Console.Error.WriteLineAsync($"veche: {exception.Message}").ConfigureAwait(false);
    return exception.Code;
}
