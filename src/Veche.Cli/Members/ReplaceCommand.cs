using System.CommandLine;
using Veche.Cli.Client;

namespace Veche.Cli.Members;

/// <summary><c>veche member replace</c>.</summary>
internal static class ReplaceCommand
{
    public static Command Create()
    {
        var old = new Argument<string>("OLD") { Description = "The member to remove: its id or name." };
        var name = new Option<string>("--name") { Description = "Name of the new member.", Required = true };
        var urls = new Option<string>("--peer-urls") { Description = "The new member's peer URLs, separated by commas.", Required = true };
        var wait = new Option<string>("--wait")
        {
            Description = "How long to wait at most for the new member to start and catch up.",
            DefaultValueFactory = static _ => "10m"
        };
        var removed = new Option<bool>("--removed") { Description = "An earlier run has removed OLD already." };
        var command = new Command("replace", "Replace a member: check health, add a learner, wait until it has caught up, promote it, remove the old member.\n"
            + "After an interruption, run it again to continue.") { old, name, urls, wait, removed };
        return command.Does(async (context, cancellationToken) =>
        {
            TimeSpan patience = Timeouts.Parse(context.Parsed.GetValue(wait)!, wait.Name);
            string[] newUrls = context.Parsed.GetRequiredValue(urls).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            using var run = new ReplaceRun(context, context.Parsed.GetRequiredValue(old), context.Parsed.GetValue(removed), patience);
            await run.RunAsync(context.Parsed.GetRequiredValue(name), newUrls, cancellationToken).ConfigureAwait(false);
        });
    }
}
