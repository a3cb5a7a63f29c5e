using Veche.Simulation.Tracing;

namespace Veche.Lab;

/// <summary>What one process says to another. Never changed after it was sent.</summary>
internal abstract record Message
{
    /// <summary>What kind of message it is; gives it its colour in a report.</summary>
    public abstract TraceMessage Kind { get; }

    /// <summary>True for one that would be sent without any client: it does not count as a cost of a write.</summary>
    public virtual bool IsIdle => Kind == TraceMessage.Heartbeat;

    /// <summary>In the protocol's own words.</summary>
    public abstract string Text { get; }
}
