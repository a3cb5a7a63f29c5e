using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Serialization;
using Veche.Raft;
using Veche.Replica.Failures;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>
/// A state machine with typed commands and results, in which a retried request is applied once and returns its first result. The constructor of a derived
/// class registers a handler for each command with <c>Handle</c>.
/// </summary>
public abstract partial class TypedStateMachine : IStateMachine
{
    private readonly ICommandSerializer _serializer;
    private readonly ResultRetention _limits;
    private readonly List<CommandHandler> _handlers = [];
    private readonly Dictionary<Type, CommandHandler> _handlersByType = [];
    private RetainedResults _sessions = new();
    private RetainedResults _stringKeys = new(byArrival: true);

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

    /// <summary>
    /// Begins a snapshot that has tables before the state. One without is what <see cref="InMemoryStateMachine"/> writes too. The next byte is the format: 1
    /// for the sessions alone, 2 with the active capabilities and the string keys after them. With <see cref="Capabilities.Context"/> a time (8) follows.
    /// </summary>
    private static ReadOnlySpan<byte> Magic => [0xFF, 0x56, 0x65, 0x63, 0x68, 0x65, 0xD3];

    /// <summary>Serializes a command for the log. Does not touch the state, and may be called from any thread.</summary>
    /// <exception cref="ArgumentException">The command has no handler or does not survive serialization, or the id is invalid.</exception>
    /// <exception cref="NotActiveException">The command uses something that not all members have yet.</exception>
    public CommandBuffer Encode(ICommand command, RequestId id)
    {
        if (id.Session.Version != 7)
        {
            throw new ArgumentException($"The request id {id.Session} is not a version 7 UUID. Create it with Guid.CreateVersion7().", nameof(id));
        }

        ArgumentOutOfRangeException.ThrowIfNegative(id.CompletedBelow);
        ArgumentOutOfRangeException.ThrowIfLessThan(id.Sequence, id.CompletedBelow);
        return EncodeActive(command, id, TimeUnder(_active));
    }

    /// <summary>
    /// Serializes a command with a string as its idempotency key. A retry is recognized for as long as the first result is kept
    /// (<see cref="ResultRetention"/>).
    /// </summary>
    /// <exception cref="ArgumentException">The command has no handler or does not survive serialization, or the key is empty.</exception>
    /// <exception cref="NotActiveException">The command uses something that not all members have yet, which may be string keys.</exception>
    public CommandBuffer Encode(ICommand command, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return _active is null ? throw new NotActiveException(Capabilities.StringKeys) : EncodeActive(command, CommandEnvelope.IdOf(key), TimeUnder(_active));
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
                    batch.SetResult(i, CommandEnvelope.TryRead(entry.Data.Span, out CommandEnvelope command) ? Apply(entry, command) : ApplyBytes(entry.Data.Span));
                }
                catch (Exception exception) when (exception is not StateDamagedException)
                {
                    throw Failure(entry.Position, exception);
                }
            }
            else if (batch.ResultOf(i) is SkippedCommand skipped)
            {
                NoteSkipped(skipped);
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
        using PrefixedStream state = ReadHead(image, out Tables tables);
        var before = new Tables(_sessions, _active, _stringKeys, _activatedUnixMs);
        try
        {
            // First, so that Load sees the version under which the state was saved.
            (_sessions, _active, _stringKeys, _activatedUnixMs) = tables;
            Require(_active);
            if (!IsUnused && ActiveVersion < OldestCodeVersion)
            {
                throw new InvalidDataException(
                    $"the snapshot is of version {ActiveVersion}, and {nameof(OldestCodeVersion)} is {OldestCodeVersion}. Run a release in between first");
            }

            using StateDigest? stored = SaveProof is null ? null : new StateDigest(isExact: false, shape: null, CancellationToken.None);
            state.Copy = stored;
            Load(state);
            if (stored is not null)
            {
                state.CopyTo(Stream.Null);
                stored.Complete();
                if (SaveProof!.Differs(stored.Recorded))
                {
                    throw new InvalidDataException($"{GetType().Name} saves other values than it has loaded from the snapshot. {SaveProof.Advice}.");
                }
            }
        }
        catch
        {
            (_sessions, _active, _stringKeys, _activatedUnixMs) = before;
            throw;
        }

        Applied = applied;
        _migrationFailure = ActiveVersion < CodeVersion ? _migrationFailure : null;
    }

    /// <summary>Registers the handler of a command. Call it in the constructor.</summary>
    /// <param name="name">Identifies the command in the log, so it must never change. 1 to 255 bytes of UTF-8.</param>
    /// <param name="apply">Changes the state and returns the result. Must be deterministic. An invalid command gets a result that says so: an exception stops
    /// the member, unless <see cref="IsolatesFailures"/> is set.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the name or the command type is registered already.</exception>
    /// <exception cref="InvalidOperationException">The command or the result cannot be serialized, or would lose a member.</exception>
    protected void Handle<TCommand, TResult>(string name, Func<TCommand, TResult> apply)
        where TCommand : ICommand<TResult>
    {
        ArgumentNullException.ThrowIfNull(apply);
        AddHandler<TCommand, TResult>(name, (command, _) => apply(command), usesContext: false);
    }

    /// <summary>Registers a handler that needs the time or new ids. Once such a handler is active, all handlers run in the invariant culture.</summary>
    /// <inheritdoc cref="Handle{TCommand, TResult}(string, Func{TCommand, TResult})"/>
    protected void Handle<TCommand, TResult>(string name, Func<TCommand, CommandContext, TResult> apply)
        where TCommand : ICommand<TResult>
    {
        ArgumentNullException.ThrowIfNull(apply);
        AddHandler(name, apply, usesContext: true);
    }

    private void AddHandler<TCommand, TResult>(string name, Func<TCommand, CommandContext, TResult> apply, bool usesContext)
        where TCommand : ICommand<TResult>
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var handler = new CommandHandler<TCommand, TResult>(name, _serializer, apply) { UsesContext = usesContext };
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

    /// <summary>The application's own state, without the engine's tables.</summary>
    internal virtual IStateImage CaptureState(Func<Stream>? spillTo) => StateImage.Of(Applied, Freeze(), Save, spillTo);

    /// <summary>The same for a hash, which needs nothing but the values.</summary>
    internal virtual IStateImage CaptureValues(Func<Stream>? spillTo) => CaptureState(spillTo);

    /// <summary>A call into its store has failed half-way, so the member cannot go on.</summary>
    internal virtual bool IsBroken => false;

    internal RetainedResults ResultsOf(CommandEnvelope command) => command.HasStringKey ? _stringKeys : _sessions;

    /// <summary>Null for an entry that is no typed command.</summary>
    internal CommandHandler? HandlerOf(in Committed entry) =>
        CommandEnvelope.TryRead(entry.Data.Span, out CommandEnvelope command) && !command.Name.IsEmpty ? HandlerOf(command.Name) : null;

    /// <summary>The format of a result in the upper half, and its hash in the lower. The format is 0 unless a handler has run.</summary>
    internal ulong HashOfResult(in Committed entry, object? result) => result switch
    {
        CommandOutcome { Status: CommandStatus.Applied, Result: var bytes } when HandlerOf(entry) is { } handler =>
            ((ulong)handler.ResultFormat << 32) | (uint)handler.HashOf(bytes.Span),
        SkippedCommand => AppliedRecord.Skipped,
        _ => 0,
    };

    /// <summary>The application's own state in a snapshot.</summary>
    internal static Stream SkipTables(Stream image) => ReadHead(image, out _);

    /// <summary>Copies the tables now, and returns what writes the copy.</summary>
    private protected Action<Stream> FreezeTables()
    {
        if (_active is not { } active)
        {
            return _sessions.Freeze();
        }

        byte[] time = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(time, _activatedUnixMs);
        Action<Stream> write = _sessions.Freeze() + (destination => destination.Write(active.ToBytes())) + _stringKeys.Freeze();
        return active.HasContext ? write + (destination => destination.Write(time)) : write;
    }

    /// <summary>Continues from what <see cref="FreezeTables"/> wrote, which is all of the stream.</summary>
    private protected void LoadTables(Stream source) =>
        (_sessions, _active, _stringKeys, _activatedUnixMs) = ReadTables(source, hasActive: () => source.Position < source.Length);

    /// <summary>Reads a snapshot up to the application's own state, and returns the stream of that.</summary>
    private static PrefixedStream ReadHead(Stream image, out Tables tables)
    {
        byte[] start = new byte[Magic.Length + 1];
        int read = image.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        int format = read == start.Length && start.AsSpan().StartsWith(Magic) ? start[^1] : 0;
        if (format > 2)
        {
            throw new InvalidDataException($"the snapshot has format {format}, of a later version of Veche. Run that version");
        }

        tables = ReadTables(format > 0 ? image : null, hasActive: () => format == 2);
        return new PrefixedStream(format > 0 ? default : start.AsMemory(0, read), image);
    }

    /// <param name="source">What <see cref="FreezeTables"/> wrote; null for empty tables.</param>
    /// <param name="hasActive">Asked after the sessions.</param>
    private static Tables ReadTables(Stream? source, Func<bool> hasActive)
    {
        RetainedResults sessions = source is null ? new RetainedResults() : RetainedResults.Read(source);
        if (source is null || !hasActive())
        {
            return new Tables(sessions, Active: null, new RetainedResults(byArrival: true), ActivatedUnixMs: 0);
        }

        var active = Capabilities.Read(source);
        var stringKeys = RetainedResults.Read(source, byArrival: true);
        Span<byte> time = stackalloc byte[sizeof(long)];
        source.ReadExactly(active.HasContext ? time : default);
        return new Tables(sessions, active, stringKeys, active.HasContext ? BinaryPrimitives.ReadInt64LittleEndian(time) : 0);
    }

    private CommandOutcome Apply(in Committed entry, CommandEnvelope command)
    {
        if (command.Name.IsEmpty)
        {
            return Activate(command.Payload, command.UnixMs ?? 0);
        }

        RequireRules();
        CommandHandler handler = HandlerOf(command.Name);
        return ResultsOf(command).Apply(
            command,
            handler.Name,
            (Code: this, Handler: handler, Context: ContextAt(entry.Position.Index, command.UnixMs, command.Session)),
            static (payload, call) => call.Code.Run(call.Handler, payload, call.Context));
    }

    private IStateImage CaptureOrSpill(Func<Stream>? spillTo)
    {
        IStateImage state = CaptureState(spillTo);
        if (IsUnused)
        {
            // Members that still run the InMemoryStateMachine can load it.
            return state;
        }

        Action<Stream> writeTables = FreezeTables();
        byte format = _active is null ? (byte)1 : (byte)2;
        return new StateImage(Applied, Write, state);

        void Write(Stream destination)
        {
            destination.Write([.. Magic, format]);
            writeTables(destination);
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

    private readonly record struct Tables(RetainedResults Sessions, Capabilities? Active, RetainedResults StringKeys, long ActivatedUnixMs);
}
