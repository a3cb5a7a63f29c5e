using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>
/// A <see cref="TypedStateMachine"/> whose whole state is one immutable value, which handlers replace. Snapshots need no code, and never delay a command.
/// </summary>
/// <typeparam name="TState">Immutable throughout, such as a record of immutable collections: a snapshot reads it while later commands are applied.</typeparam>
public abstract class ImmutableStateMachine<TState> : TypedStateMachine
{
    private readonly JsonTypeInfo<TState> _format;
    private readonly JsonCommandSerializer _json;
    private readonly KeyComparers _comparers;
    private TState? _beforeChange;

    /// <summary>Serializes the state, commands and results as JSON.</summary>
    /// <param name="initial">The state before the first command.</param>
    /// <param name="formats">Has a <see cref="JsonSerializableAttribute"/> for the state and for every command and result type.</param>
    /// <param name="limits">Bounds the results kept for retries; null for the defaults.</param>
    /// <exception cref="InvalidOperationException">The state cannot be serialized, or would lose a member.</exception>
    protected ImmutableStateMachine(TState initial, JsonSerializerContext formats, ResultRetention? limits = null)
        : base(formats, limits)
    {
        _json = JsonCommandSerializer.For(formats);
        _json.Require<TState>();
        _format = _json.InfoOf<TState>();
        _comparers = new KeyComparers(StateShape, initial);
        State = initial;
    }

    /// <summary>The state after the last applied command. A reader may keep it.</summary>
    public TState State { get; protected set; }

    internal sealed override JsonShape StateShape => _json.ShapeOf<TState>();

    /// <inheritdoc/>
    protected sealed override void Save(Stream destination) => Freeze()(destination);

    /// <inheritdoc/>
    protected sealed override void Load(Stream source)
    {
        Func<string, bool> isShared = SharedPaths();
        using StateDigest? stored = VerifiesLoad ?? AwaitsActivation ? new StateDigest(isExact: false, StateShape, default, isShared) : null;
        TState loaded = Read(source, stored);
        if (stored is not null)
        {
            using var kept = new StateDigest(isExact: false, StateShape, default, isShared);
            JsonSerializer.Serialize(kept, loaded, _format);
            stored.Complete();
            kept.Complete();

            // The JSON may have left out a value that was the default, and is not any more.
            string? invented = HasActivePaths ? StateDigest.FirstDifference(kept.Parts, stored.Parts) : null;
            if ((StateDigest.FirstDifference(stored.Parts, kept.Parts) ?? invented) is { } path)
            {
                throw new InvalidDataException($"{GetType().Name} would lose or change the stored values of {path}. {CodeChanges.Advice(path)}.");
            }
        }

        State = loaded;
    }

    /// <inheritdoc/>
    protected sealed override Action<Stream> Freeze()
    {
        TState frozen = State;
        return destination => _comparers.Write(destination, frozen);
    }

    internal sealed override IStateImage CaptureValues(Func<Stream>? spillTo)
    {
        TState frozen = State;
        return new StateImage(Applied, destination => JsonSerializer.Serialize(destination, frozen, _format), owned: null);
    }

    internal sealed override string? FindEarlyValue() => EarlyValues.Find(State, StateShape, Active!);

    internal sealed override void BeginChange() => _beforeChange = State;

    internal sealed override void EndChange() => _beforeChange = default;

    internal sealed override bool TryRollBack()
    {
        State = _beforeChange!;
        EndChange();
        return true;
    }

    private TState Read(Stream source, Stream? copy)
    {
        try
        {
            return (TState)_comparers.Read(source, copy)!;
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException)
        {
            throw new InvalidDataException($"{GetType().Name} cannot read the stored state: {exception.Message}", exception);
        }
    }
}
