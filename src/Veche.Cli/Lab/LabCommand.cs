using System.CommandLine;
using Veche.Cli.Lab.Check;
using Veche.Cli.Lab.Play;
using Veche.Lab;
using Veche.Remote;

namespace Veche.Cli.Lab;

/// <summary><c>veche lab</c>: what every setting of other systems really loses.</summary>
internal static class LabCommand
{
    public static Command Create()
    {
        Command command = CompareCommand.Fill(new Command(
            "lab", "Compare what replicated systems lose, setting by setting, under the same faults. Exits with status 0, or 2 for an invalid command line."));
        command.Add(LabCheckCommand.Create());
        command.Add(ChooseCommand.Create());
        command.Add(SystemsCommand.Create());
        command.Add(RunCommand.Create());
        command.Add(RunCommand.CreateFaults());
        command.Add(IncidentCommand.Create());
        command.Add(IncidentCommand.CreateLesson());
        command.Add(PlayCommand.Create());
        return command;
    }

    /// <summary>Gives a command its action; what the laboratory does not have is said in one line.</summary>
    public static void Does(this Command command, Func<ParseResult, CancellationToken, int> action) =>
        command.Does((parsed, cancellationToken) => Task.Run(() => action(parsed, cancellationToken), CancellationToken.None));

    /// <summary>The same for one that waits.</summary>
    public static void Does(this Command command, Func<ParseResult, CancellationToken, Task<int>> action) =>
        command.SetAction(async (parsed, cancellationToken) =>
        {
            try
            {
                return await action(parsed, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is LabException or IOException or UnauthorizedAccessException)
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"veche lab: {exception.Message}").ConfigureAwait(false);
                return ExitCode.Usage;
            }
        });
}
