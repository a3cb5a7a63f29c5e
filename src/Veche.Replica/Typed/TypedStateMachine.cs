using System.Text;
using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A state machine with typed commands and results, in which a retried request is applied once and returns its first result. The constructor of a derived
/// class registers a handler for each command with <see cref="Handle"/>.
/// </summary>
public abstract class TypedStateMachine : IStateMachine
{
    private readonly ICommandSerializer _serializer;
    private readonly ResultRetention _limits;
    private readonly List<CommandHandler> _handlers = [];
    private readonly Dictionary<Type, CommandHandler> _handlersByType = [];

    /// <summary>Serializes commands and results as JSON.</summary>
    /// <param name="formats">Has a <see cref="JsonSerializableAttribute"/> for every command and result type.</param>
    /// <param name="limits">Bounds the results kept for retries; null for the defaults.</param>
    protected TypedStateMachine(JsonSerializerContext formats, ResultRetention? limits = null)
        : this(JsonCommandSerializer.For(formats), limits)
    {
    }

    /// <summary>Serializes commands and results in a format of your choice.</summary>
    /// <param name="serializer">The format.</param>
    /// <param name="limits">Bounds the results kept for retries; null for the defaults.</param>
    protected TypedStateMachine(ICommandSerializer serializer, ResultRetention? limits = null)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        _serializer = serializer;
        _limits = limits ?? new ResultRetention();
        ArgumentOutOfRangeException.ThrowIfLessThan(_limits.MaxSessions, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(_limits.MaxBytes, 4096);
    }

    /// <inheritdoc/>
    public LogPosition Applied { get; private protected set; }

    /// <inheritdoc/>
    public virtual bool IsDurable => false;

    /// <inheritdoc/>
    public virtual long DurableIndex => 0;

    private protected RetainedResults Sessions { get; set; } = new();

    /// <summary>Begins a snapshot that has a session table before the state. One without is what <see cref="InMemoryStateMachine"/> writes too.</summary>
    private static ReadOnlySpan<byte> Magic => [0xFF, 0x56, 0x65, 0x63, 0x68, 0x65, 0xD3, 0x01];

    /// <summary>Serializes a command for the log. Does not touch the state, and may be called from any thread.</summary>
    /// <exception cref="ArgumentException">The command has no handler or does not survive serialization, or the id is invalid.</exception>
    public CommandBuffer Encode(ICommand command, RequestId id)
    {
        if (id.Session.Version != 7)
        {
            throw new ArgumentException($"The request id {id.Session} is not a version 7 UUID. Create it with Guid.CreateVersion7().", nameof(id));
        }

        ArgumentOutOfRangeException.ThrowIfNegative(id.CompletedBelow);
        ArgumentOutOfRangeException.ThrowIfLessThan(id.Sequence, id.CompletedBelow);
        CommandHandler handler = HandlerOf(command);
        return CommandEnvelope.Write(id, _limits, handler.Utf8Name, handler.Serialize(command));
    }

    /// <summary>Deserializes the result of a command. Does not touch the state, and may be called from any thread.</summary>
    /// <exception cref="ArgumentException">The outcome has no result.</exception>
    public TResult Decode<TResult>(ICommand<TResult> command, CommandOutcome outcome) => _serializer.Deserialize<TResult>(ResultOf(outcome));

    /// <inheritdoc cref="Decode{TResult}"/>
    public object? Decode(ICommand command, CommandOutcome outcome) => HandlerOf(command).ReadResult(ResultOf(outcome));

    /// <inheritdoc/>
    public virtual void Apply(ApplyBatch batch)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            Committed entry = batch.Entries[i];
            if (entry.Kind == EntryKind.Command)
            {
                try
                {
                    batch.SetResult(i, CommandEnvelope.TryRead(entry.Data.Span, out CommandEnvelope command)
                        ? Sessions.Apply(command, HandlerOf(command.Name))
                        : Apply(entry.Data.Span));
                }
                catch (Exception exception) when (exception is not StateDamagedException)
                {
                    throw new StateMachineFailedException(GetType(), entry.Position, exception);
                }
            }

            Applied = entry.Position;
        }
    }

    /// <inheritdoc/>
    public virtual void Flush()
    {
        // Nothing to do: the replica writes snapshot files, because IsDurable is false.
    }

    /// <inheritdoc/>
    public IStateImage Capture() => CaptureOrSpill(spillTo: null);

    IStateImage IStateMachine.CaptureOrSpill(Func<Stream>? spillTo) => CaptureOrSpill(spillTo);

    /// <inheritdoc/>
    public virtual void Restore(Stream image, LogPosition applied)
    {
        byte[] start = new byte[Magic.Length];
        int read = image.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        bool hasSessions = start.AsSpan(0, read).SequenceEqual(Magic);
        RetainedResults sessions = hasSessions ? RetainedResults.Read(image) : new RetainedResults();
        using var state = new PrefixedStream(hasSessions ? default : start.AsMemory(0, read), image);
        Load(state);
        Sessions = sessions;
        Applied = applied;
    }

    /// <summary>Registers the handler of a command. Call it in the constructor.</summary>
    /// <param name="name">Identifies the command in the log, so it must never change. 1 to 255 bytes of UTF-8.</param>
    /// <param name="apply">Changes the state and returns the result. Must be deterministic. An invalid command gets a result that says so: an exception stops
    /// the member.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the name or the command type is registered already.</exception>
    /// <exception cref="InvalidOperationException">The command or the result cannot be serialized, or would lose a member.</exception>
    protected void Handle<TCommand, TResult>(string name, Func<TCommand, TResult> apply)
        where TCommand : ICommand<TResult>
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(apply);
        var handler = new CommandHandler<TCommand, TResult>(name, _serializer, apply);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(handler.Utf8Name.Length, byte.MaxValue, nameof(name));
        _serializer.Require<TCommand>();
        _serializer.Require<TResult>();
        if (_handlers.Exists(other => other.Name == name) || !_handlersByType.TryAdd(typeof(TCommand), handler))
        {
            throw new ArgumentException($"{GetType().Name} has a handler for '{name}' or for {typeof(TCommand).Name} already.", nameof(name));
        }

        _handlers.Add(handler);
    }

    /// <summary>
    /// Applies a command that was proposed as plain bytes. Override it when the class was an <see cref="InMemoryStateMachine"/> before, whose commands are
    /// still in the log. The default stops the member rather than skip a committed command.
    /// </summary>
    protected virtual object? Apply(ReadOnlySpan<byte> command) =>
        throw new NotSupportedException("The command is plain bytes, not a typed command. Override Apply(ReadOnlySpan<byte>) to apply it");

    /// <summary>Writes the whole state. Commands wait meanwhile, unless <see cref="Freeze"/> is overridden.</summary>
    protected abstract void Save(Stream destination);

    /// <summary>Replaces the whole state by what <see cref="Save"/> wrote. When it throws, the state must be unchanged.</summary>
    protected abstract void Load(Stream source);

    /// <inheritdoc cref="InMemoryStateMachine.Freeze"/>
    protected virtual Action<Stream>? Freeze() => null;

    private protected virtual IStateImage CaptureOrSpill(Func<Stream>? spillTo) => WithSessions(StateImage.Of(Applied, Freeze(), Save, spillTo));

    private protected IStateImage WithSessions(IStateImage state)
    {
        if (Sessions.IsUnused)
        {
            // Members that still run the InMemoryStateMachine can load it.
            return state;
        }

        Action<Stream> writeSessions = Sessions.Freeze();
        return new StateImage(Applied, Write, state);

        void Write(Stream destination)
        {
            destination.Write(Magic);
            writeSessions(destination);
            state.WriteTo(destination);
        }
    }

    private static ReadOnlySpan<byte> ResultOf(CommandOutcome outcome) => outcome.Status is CommandStatus.Applied or CommandStatus.Duplicate
        ? outcome.Result.Span
        : throw new ArgumentException($"An outcome with the status {outcome.Status} has no result.", nameof(outcome));

    private CommandHandler HandlerOf(ICommand command)
    {
        ArgumentNullException.ThrowIfNull(command);
        return _handlersByType.GetValueOrDefault(command.GetType())
            ?? throw new ArgumentException($"{GetType().Name} has no handler for {command.GetType().Name}. Call Handle in its constructor.", nameof(command));
    }

    private CommandHandler HandlerOf(ReadOnlySpan<byte> name)
    {
        foreach (CommandHandler handler in _handlers)
        {
            if (name.SequenceEqual(handler.Utf8Name))
            {
                return handler;
            }
        }

        throw new NotSupportedException($"The command '{Encoding.UTF8.GetString(name)}' has no handler. Run a version that has one");
    }
}
