using System.CommandLine;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Locks;

/// <summary><c>veche lock</c>.</summary>
internal static class LockCommand
{
    public const string Name = "lock";

    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "The lock's name. Compatible with etcdctl lock." };
        var program = new Argument<string[]>("COMMAND")
        {
            Description = "Run this while the lock is held, and exit with its status. It gets ETCD_LOCK_KEY and ETCD_LOCK_REV.",
            Arity = ArgumentArity.ZeroOrMore
        };
        Option<long> ttl = new Option<long>("--ttl")
        {
            Description = "Seconds after which another process may get the lock when this one has died.",
            DefaultValueFactory = static _ => 10
        }.From(1);
        return new Command(Name, "Wait for a lock, and hold it until Ctrl-C or while a command runs.") { name, program, ttl }
            .Does(async (context, cancellationToken) =>
            {
                await using VecheClient client = Clients.Open(context.Connection.Settings);
                await using VecheLease lease = await client.GrantLeaseAsync(
                    TimeSpan.FromSeconds(context.Parsed.GetValue(ttl)), cancellationToken: cancellationToken).ConfigureAwait(false);
                await using VecheLock held = await client.LockAsync(
                    context.Parsed.GetRequiredValue(name), lease, cancellationToken: cancellationToken).ConfigureAwait(false);
                if (context.Parsed.GetValue(program) is { Length: > 0 } words)
                {
                    return await GuardedProcess.RunAsync(words, held, cancellationToken).ConfigureAwait(false);
                }

                Tell(context.Output, held);
                await Holding.UntilInterruptedAsync(held.Lost, lease.Id, cancellationToken).ConfigureAwait(false);
                return ExitCode.Done;
            });
    }

    private static void Tell(Output output, VecheLock held)
    {
        switch (output.Format)
        {
            case OutputFormat.Json:
                output.WriteJson(new LockShape(held.Key.ToString(), held.FencingToken), OutputJson.Lines.LockShape);
                break;
            case OutputFormat.Table:
                output.WriteTable(["key", "revision"], [[held.Key.ToString(), Texts.Number(held.FencingToken)]]);
                break;
            default:
                output.WriteLine(held.Key.ToString());
                break;
        }
    }
}

/// <summary>A lock that is held, as JSON. The revision is larger than that of everybody who held it before.</summary>
internal sealed record LockShape(string Key, long Revision);
