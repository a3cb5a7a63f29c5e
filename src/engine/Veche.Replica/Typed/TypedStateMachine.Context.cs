namespace Veche.Replica;

/// <summary>The time and the ids that handlers get (<see cref="Capabilities.Context"/>).</summary>
public abstract partial class TypedStateMachine
{
    /// <summary>The time of the last activation, as part of the state. A command that was already on its way then has no time, and gets this one.</summary>
    private long _activatedUnixMs;

    /// <summary>The host's time in milliseconds since 1970, for what this member proposes. Null without a host.</summary>
    internal Func<long>? ProposalClock { get; set; }

    internal bool NeedsContext => _handlers.Exists(static handler => handler.UsesContext);

    /// <summary>For a simulation, in which every member has what this code has.</summary>
    internal CommandBuffer EncodeAt(ICommand command, RequestId id, long unixMs) => EncodeActive(command, id, Own.HasContext ? unixMs : null);

    private long? TimeUnder(Capabilities? active) => active is { HasContext: true } ? ProposalClock?.Invoke() : null;

    private CommandContext ContextAt(long index, long? unixMs, UInt128 session) =>
        _active is { HasContext: true } ? new CommandContext(unixMs ?? _activatedUnixMs, session, index) : CommandContext.Inactive;

    private static InvariantCultureScope Enter(CommandContext context) => context.IsActive ? InvariantCultureScope.Enter() : default;
}
