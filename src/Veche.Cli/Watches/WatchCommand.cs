using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Watches;

/// <summary><c>veche watch</c>.</summary>
internal static class WatchCommand
{
    public static Command Create()
    {
        var command = new Command(
            "watch", "Show changes of keys as they happen, until Ctrl-C. When a member fails, the watch continues at another one, without gaps or repeats.");
        var range = new KeyRangeArguments(command);
        var revision = new Option<long>("--rev") { Description = "Start at this revision; 0 for new changes only." }.From(0);
        var previous = new Option<bool>("--prev-kv") { Description = "Also show the previous key and value." };
        command.Options.Add(revision);
        command.Options.Add(previous);
        return command.Does(async (context, cancellationToken) =>
        {
            Keys.KeyRange keys = range.Read(context.Parsed);
            ConnectionSettings settings = context.Connection.Settings;
            long from = context.Parsed.GetValue(revision);
            var messages = new WatchMessages(settings, Need.Read(keys.Key, keys.End), from, context.Error.WriteLine);
            var options = new WatchOptions { FromRevision = from, WantsPrevious = context.Parsed.GetValue(previous), StreamChanged = messages.StreamChanged };
            await using var client = new VecheClient(Clients.ForOneCall(settings));
            try
            {
                await foreach (WatchBatch batch in client.WatchAsync(new(keys.Key.Memory, keys.End.Memory), options, cancellationToken).ConfigureAwait(false))
                {
                    foreach (Change change in batch.Changes)
                    {
                        Show(context.Output, EventOf(change));
                    }
                }
            }
            catch (VecheException exception)
            {
                throw messages.Explain(exception);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                // That is how a watch ends.
            }
        });
    }

    private static Event EventOf(Change change) => new()
    {
        Type = change.IsDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
        Kv = Clients.ToKeyValue(change.Item),
        PrevKv = change.Previous is { } previous ? Clients.ToKeyValue(previous) : null,
    };

    private static void Show(Output output, Event change)
    {
        if (output.Format == OutputFormat.Json)
        {
            output.WriteJson(EventShape.Of(change), OutputJson.Lines.EventShape);
            return;
        }

        if (output.Format == OutputFormat.Table)
        {
            // A table cannot grow at its end; a line can.
            string before = change.PrevKv is { } kv ? $"   (before: {Texts.Printable(kv.Value)})" : string.Empty;
            output.WriteLine($"{Texts.Number(change.Kv.ModRevision),8}  {(change.Type == Event.Types.EventType.Put ? $"put  {Texts.Printable(change.Kv.Key)} = {Texts.Printable(change.Kv.Value)}" : $"del  {Texts.Printable(change.Kv.Key)}")}{before}");
            return;
        }

        output.WriteLine(change.Type == Event.Types.EventType.Put ? "PUT" : "DELETE");
        if (change.PrevKv is { } previous)
        {
            KeyOutput.Plain(output, previous);
        }

        KeyOutput.Plain(output, change.Kv);
    }
}
