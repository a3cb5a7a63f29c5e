using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>
/// A <see cref="TypedStateMachine"/> whose whole state is one immutable value, which handlers replace. Snapshots need no code, and never delay a command.
/// </summary>
/// <typeparam name="TState">Immutable throughout, such as a record of immutable collections: a snapshot reads it while later commands are applied.</typeparam>
public abstract class ImmutableStateMachine<TState> : TypedStateMachine
{
    private readonly JsonTypeInfo<TState> _format;
    private readonly JsonCommandSerializer _json;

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
        State = initial;
    }

    /// <summary>The state after the last applied command. A reader may keep it.</summary>
    public TState State { get; protected set; }

    internal sealed override JsonShape StateShape => _json.ShapeOf<TState>();

    /// <inheritdoc/>
    protected sealed override void Save(Stream destination) => Freeze()(destination);

    /// <inheritdoc/>
    protected sealed override void Load(Stream source) => State = JsonSerializer.Deserialize(source, _format)!;

    /// <inheritdoc/>
    protected sealed override Action<Stream> Freeze()
    {
        TState frozen = State;
        return destination => JsonSerializer.Serialize(destination, frozen, _format);
    }
}
