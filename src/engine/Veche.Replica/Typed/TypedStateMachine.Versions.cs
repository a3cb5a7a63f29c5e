using Veche.Raft;

namespace Veche.Replica;

/// <summary>New commands, properties and rules take effect at one position of the log, once all members have them.</summary>
public abstract partial class TypedStateMachine
{
    private volatile Capabilities? _active;
    private Capabilities? _own;

    /// <summary>The last value of <see cref="_active"/> that was seen to include all of this code, so that commands need no check.</summary>
    private volatile Capabilities? _complete;

    /// <summary>
    /// The newest rules that this code has, from 1. Raise it when a handler is to do something else with the same command, when <c>Save</c> gets another
    /// format, or when a command or a property is removed. New commands and new JSON properties are detected without it. Default 1.
    /// </summary>
    public virtual int CodeVersion => 1;

    /// <summary>
    /// The rules in force after the last applied entry. It rises to <see cref="CodeVersion"/> at one position of the log, once all members have that, and is
    /// part of the state. A handler that branches on it replays each command by the rules that were in force for it.
    /// </summary>
    public int ActiveVersion => _migratingTo is > 0 and int migrating ? migrating : _active?.Version ?? 1;

    /// <summary>Null until the members have once agreed on what all of them have.</summary>
    internal Capabilities? Active => _active;

    internal Capabilities Own => _own ??= new Capabilities(
        CodeVersion >= 1 ? CodeVersion : throw new InvalidOperationException($"{GetType().Name}.{nameof(CodeVersion)} is {CodeVersion}; versions begin at 1."),
        _handlers.SelectMany(static handler => handler.Names)
            .Concat((StateShape?.Paths ?? []).Select(static path => Capabilities.State + path))
            .Concat(NeedsContext ? [Capabilities.Context] : [])
            .Append(Capabilities.StringKeys));

    /// <summary>What this member tells the others: also the hashes of its migrations, which are compared and never activated.</summary>
    internal Capabilities Offer =>
        new(Own.Version, Own.Names.Concat(ComparedScripts.Select(static script => ActivationDriver.NameOfScript(script.Path, script.Value))));

    /// <summary>No typed command has been applied, and nothing was activated.</summary>
    internal bool IsUnused => _active is null && _sessions.IsUnused;

    /// <summary>This code has something that is not active.</summary>
    internal bool AwaitsActivation => _active is not { } active || (active != _complete && !IsComplete(active));

    /// <summary>Null unless the state is saved as JSON of a known type.</summary>
    internal virtual JsonShape? StateShape => null;

    /// <summary>Of the commands that are active. Null unless results are JSON.</summary>
    internal IEnumerable<string>? ResultNames => _serializer is JsonCommandSerializer
        ? _handlers.Where(handler => _active?.Names.Contains(handler.Name) != false).SelectMany(static handler => handler.ResultNames)
        : null;

    /// <summary>The command that activates what these members have in common; null when that is active already.</summary>
    internal CommandBuffer? Activation(IReadOnlyList<Capabilities> members)
    {
        var common = Capabilities.CommonTo(members);
        if (!members.All(member => member.Includes(common)))
        {
            throw new InvariantBrokenException("An activation has something that a member lacks.");
        }

        return _active?.Includes(common) == true
            ? default(CommandBuffer?)
            : CommandEnvelope.Write(default, _limits, name: [], common.ToBytes(), TimeUnder(common));
    }

    /// <exception cref="InvalidDataException">This code lacks something that is active, so it would misread commands or drop a part of the state.</exception>
    internal void Require(Capabilities? active)
    {
        // Also with nothing active, so that a bad CodeVersion is refused at the start. Code that no longer uses a context still understands it.
        var own = new Capabilities(Own.Version, Own.Names.Add(Capabilities.Context));
        RequireDeclaredVersions();
        if (active is not null && !own.Includes(active))
        {
            throw new InvalidDataException(
                $"{GetType().Name} lacks {own.Lacks(active)}, which the cluster has activated. Run code that has it."
                + (CodeVersion == active.Version ? $" Keep a renamed property with [JsonPropertyName]. To remove it, raise {nameof(CodeVersion)}." : string.Empty));
        }
    }

    private bool IsComplete(Capabilities active)
    {
        bool isComplete = active.Includes(Own);
        _complete = isComplete ? active : null;
        return isComplete;
    }

    private CommandOutcome Activate(ReadOnlySpan<byte> payload, long unixMs)
    {
        using var bytes = new MemoryStream(payload.ToArray());
        var activation = Capabilities.Read(bytes);
        Require(activation);
        bool isNewVersion = activation.Version > ActiveVersion;
        if (isNewVersion)
        {
            Migrate(activation.Version, activation.HasContext ? new CommandContext(unixMs, session: 0, Applied.Index + 1) : CommandContext.Inactive);
        }

        // Also for a new property: what was stored without it would follow its default in every later release.
        WantsSnapshot |= isNewVersion ? !IsUnused : _active?.Includes(activation) == false;

        // Only now: a migration may be rolled back, and until then no command of the new version may be proposed.
        _activatedUnixMs = _active?.Includes(activation) == true ? _activatedUnixMs : unixMs;
        _active = _active?.After(activation) ?? activation;
        return new CommandOutcome(CommandStatus.Applied, default);
    }

    /// <summary>Before the first activation nothing is known of the other members, and every command is let through.</summary>
    private CommandBuffer EncodeActive(ICommand command, RequestId id, long? unixMs)
    {
        CommandHandler handler = HandlerOf(command);
        byte[] payload = handler.Serialize(command);
        if (handler.UsesContext && unixMs is null && _active is null)
        {
            throw new NotActiveException(Capabilities.Context);
        }

        payload = _active is { } active && AwaitsActivation ? handler.Restrict(payload, active) : payload;
        return CommandEnvelope.Write(id, _limits, handler.Utf8Name, payload, unixMs);
    }
}
