using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Ping;

/// <summary>Takes the power from its machine when it is told to. It has power of its own.</summary>
internal sealed class PowerSwitch(int machine) : Node
{
    /// <summary>A switch takes a moment, in which the machine may still tell its own switch to take another's power.</summary>
    private const long ActsAfterMs = 1500;

    private int _toldBy = -1;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        if (_toldBy < 0)
        {
            _toldBy = from;
            SetTimer(0, ActsAfterMs);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        Tell("takes the power from its machine");
        Send(_toldBy, new Shot());
        CutPower(machine);
        _toldBy = -1;
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));
}
