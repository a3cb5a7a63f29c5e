using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Remote;
using Veche.Server.Semantics;

namespace Veche.Cli.Sessions;

/// <summary>What etcd cannot be asked for, on the command line; in metadata on the wire.</summary>
internal sealed class SemanticsOptions
{
    private static readonly string[] Told =
    [
        MetadataNames.Reached, MetadataNames.Revision, MetadataNames.AgeMs, MetadataNames.Token, MetadataNames.Warning, MetadataNames.Outcome
    ];

    private readonly Option<string?> _consistency = new("--consistency")
    {
        HelpName = "concern",
        Description = "linearizable, lease, session, causal, bounded:revisions=N,ms=M or stale; prints revision, age and token to standard error."
    };
    private readonly Option<string?> _after = new("--after")
    {
        Description = "Show at least the state that this token names. --consistency and --write-concern print one."
    };
    private readonly Option<string?> _session = new("--session")
    {
        Description = "Apply this write once, however often it is retried in this session with the same --sequence."
    };
    private readonly Option<long> _sequence = new Option<long>("--sequence") { Description = "The number of the request in its session, from 1 up." }.From(1);

    private readonly Option<string?> _concern = new("--write-concern")
    {
        HelpName = "concern",
        Description = "How far the write must be replicated before it is acknowledged. The level reached goes to standard error.\n"
            + "none, leader, leader+fsync, majority-memory, majority, all, a number, zones:N or any:K(NAME,NAME), each also with +applied."
    };
    private readonly Option<int> _timeout = new Option<int>("--write-timeout-ms") { Description = "How long to wait for the write concern, in milliseconds." }
        .From(1);

    private SemanticsOptions()
    {
    }

    public static SemanticsOptions OfReads(Command command) => AddReads(command, new SemanticsOptions());

    public static SemanticsOptions OfTransactions(Command command) => AddReads(command, OfWrites(command));

    private static SemanticsOptions AddReads(Command command, SemanticsOptions options)
    {
        options._consistency.CompletionSources.Add("linearizable", "lease", "session", "causal", "bounded:", "stale");
        command.Options.Add(options._consistency);
        command.Options.Add(options._after);
        return options;
    }

    public static SemanticsOptions OfWrites(Command command)
    {
        var options = new SemanticsOptions();
        options._concern.CompletionSources.Add("none", "leader", "leader+fsync", "majority-memory", "majority", "all");
        command.Options.Add(options._concern);
        command.Options.Add(options._timeout);
        command.Options.Add(options._session);
        command.Options.Add(options._sequence);
        return options;
    }

    /// <summary>A member may serve the read from its own state, without a leader.</summary>
    public bool AllowsStaleRead(ParseResult parsed) => parsed.GetValue(_consistency)?.Split(':', ',')[0] is "stale" or "bounded" or "session" or "causal";

    /// <summary>Says it with every call from now on.</summary>
    /// <returns>True when the write may be repeated: it is done once anyway.</returns>
    public bool Say(ClientContext context)
    {
        if (context.Parsed.GetValue(_consistency) is { } consistency)
        {
            try
            {
                context.Connection.Say(MetadataNames.ReadConcern, ReadConcern.Parse(consistency).ToString());
            }
            catch (FormatException exception)
            {
                throw new CommandFailedException(ExitCode.Usage, $"--consistency: {exception.Message}");
            }
        }

        if (context.Parsed.GetValue(_after) is { } after)
        {
            context.Connection.Say(MetadataNames.After, after);
        }

        if (context.Parsed.GetValue(_concern) is { } concern)
        {
            // What it may be depends on the cluster (its zones, its members' names): the member says what is wrong with it.
            context.Connection.Say(MetadataNames.WriteConcern, concern);
        }

        if (context.Parsed.GetResult(_timeout) is not null)
        {
            int milliseconds = context.Parsed.GetValue(_timeout);
            context.Connection.Say(
                MetadataNames.WriteTimeoutMs,
                milliseconds > 0
                    ? Texts.Number(milliseconds)
                    : throw new CommandFailedException(ExitCode.Usage, "--write-timeout-ms is a number of milliseconds from 1 up"));
        }

        string? session = context.Parsed.GetValue(_session);
        long sequence = context.Parsed.GetValue(_sequence);
        if (session is null != (sequence == 0))
        {
            throw new CommandFailedException(
                ExitCode.Usage, "--session and --sequence go together: `veche session open` shows the first, the second counts from 1");
        }

        if (session is not null)
        {
            context.Connection.Say(MetadataNames.Session, session);
            context.Connection.Say(MetadataNames.Sequence, Texts.Number(sequence));
        }

        return session is not null;
    }

    /// <summary>Sends a write with what was asked for; again at another member where a session makes that safe.</summary>
    public Task<TResponse> WriteAsync<TResponse>(ClientContext context, Connection.Call<TResponse> call, Need need, CancellationToken cancellationToken) =>
        Say(context) ? context.Connection.WriteInSessionAsync(call, need, cancellationToken) : context.Connection.WriteAsync(call, need, cancellationToken);

    /// <summary>Shows what was said beside the reply, where something was asked for.</summary>
    public static void Tell(ClientContext context)
    {
        foreach (string name in Told)
        {
            foreach (string value in context.Connection.Trailers.GetAll(name).Select(static entry => entry.Value))
            {
                context.Error.WriteLine($"{name[MetadataNames.Prefix.Length..]}: {value}");
            }
        }
    }
}
