using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Veche.Cli.Lab;

namespace Veche.Cli;

/// <summary>The commands for one task.</summary>
internal sealed record CommandGroup(string Task, IReadOnlyList<Command> Commands);

/// <summary><c>veche --help</c>, with the commands grouped by task. Each command keeps the library's help.</summary>
internal sealed class GroupedHelp(IReadOnlyList<CommandGroup> groups) : SynchronousCommandLineAction
{
    private readonly HelpAction _ofCommand = new();

    /// <summary>Help needs none of a command's required arguments.</summary>
    public override bool ClearsParseErrors => true;

    /// <summary>The root takes its commands from the groups, so the help cannot miss one.</summary>
    public static RootCommand CreateRoot(string description, params CommandGroup[] groups)
    {
        var root = new RootCommand(description);
        foreach (Command command in groups.SelectMany(static group => group.Commands).OrderBy(static command => command.Name, StringComparer.Ordinal))
        {
            root.Add(command);
        }

        root.Options.OfType<HelpOption>().Single().Action = new GroupedHelp(groups);
        return root;
    }

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
        {
            return _ofCommand.Invoke(parseResult);
        }

        TextWriter output = parseResult.InvocationConfiguration.Output;
        int width = root.Subcommands.Where(static command => !command.Hidden).Max(static command => command.Name.Length);
        output.WriteLine(root.Description);
        output.WriteLine();
        output.WriteLine("Usage: veche COMMAND [OPTIONS]");
        foreach (CommandGroup group in groups)
        {
            output.WriteLine();
            output.WriteLine($"{group.Task}:");
            foreach (Command command in group.Commands.Where(static command => !command.Hidden))
            {
                output.WriteWrapped(FirstSentence(command.Description!), $"  {command.Name.PadRight(width)}  ");
            }
        }

        output.WriteLine();
        output.WriteLine("`veche COMMAND --help` shows a command's arguments and options. `veche --version` prints the version.");
        return 0;
    }

    private static string FirstSentence(string text) => text.Split([". ", "\n"], StringSplitOptions.None)[0].TrimEnd('.');
}
