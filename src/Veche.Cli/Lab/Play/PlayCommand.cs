using System.CommandLine;
using System.Globalization;
using Veche.Lab.Configuration;
using Veche.Lab;
using Veche.Lab.Systems;
using Veche.Remote;

namespace Veche.Cli.Lab.Play;

/// <summary><c>veche lab play</c>: a page on which a person breaks a system, and sees what is lost.</summary>
internal static class PlayCommand
{
    private const int DefaultPort = 2390;

    public static Command Create()
    {
        var system = new Argument<string>("system")
        {
            HelpName = "system",
            Description = "The system to start with, or the first of its configuration files.",
            DefaultValueFactory = static _ => "kafka"
        };
        system.CompletionSources.Add([.. Catalogue.All.Select(static system => system.Name)]);
        Argument<string[]> files = LabOptions.FilesArgument();
        Option<string[]> set = RunCommand.SetOption();
        var servers = new Option<int>("--servers") { Description = $"Number of servers, 1 to {LabOptions.MaxServers}.", DefaultValueFactory = static _ => 3 };
        var seed = new Option<ulong>("--seed") { Description = "Random seed.", DefaultValueFactory = static _ => 1 };
        var script = new Option<string?>("--script") { Description = "A script of initial steps, such as one saved from the page." };
        var port = new Option<int>("--port")
        {
            Description = "The page's port on localhost; 0 for any free port.",
            DefaultValueFactory = static _ => DefaultPort
        };
        var command = new Command("play", "Open a page on which you partition, kill and pause servers, and see which acknowledged writes are lost.")
        {
            system, files, set, servers, seed, script, port
        };
        command.Does(async (parsed, cancellationToken) =>
        {
            string[] arguments = [parsed.GetRequiredValue(system), .. parsed.GetValue(files) ?? []];
            Setup setup = SetupReader.Of(arguments, parsed.GetRequiredValue(set), LabOptions.Given(parsed, servers)).Read();
            setup.WriteNotes(parsed.InvocationConfiguration.Error);
            var first = new BeginShape(
                setup.System.Name,
                setup.Settings.Given,
                setup.Servers,
                parsed.GetValue(seed).ToString(CultureInfo.InvariantCulture),
                parsed.GetValue(script) is { } path ? LabOptions.ReadScript(path) : null);

            // What makes no sense is said here, not first on the page.
            PlayRequests.Create(first);
            int place = parsed.GetValue(port) is >= 0 and <= 65535 and int number ? number : throw new LabException("--port is 0 to 65535");
            PlayServer server = await StartAsync(first, place).ConfigureAwait(false);
            await using (server.ConfigureAwait(false))
            {
                await parsed.InvocationConfiguration.Output.WriteLineAsync(
                    $"The laboratory is open at {server.Address}\nCtrl-C closes it.").ConfigureAwait(false);
                await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static async Task<PlayServer> StartAsync(BeginShape first, int port)
    {
        try
        {
            return await PlayServer.StartAsync(first, port).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            throw new LabException($"cannot listen on 127.0.0.1:{port} ({exception.InnerException?.Message ?? exception.Message}); choose another --port, or 0 for any that is free");
        }
    }
}
