using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Postgres;

/// <summary>Takes the power from its machine when Patroni has not patted it in time.</summary>
internal sealed class WatchdogDevice(int machine, SettingValues settings) : Node
{
    private const int Bite = 0;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        if (((Pat)message).WithinMs is > 0 and long withinMs && settings[PostgresSystem.Watchdog] != "off")
        {
            SetTimer(Bite, withinMs);
        }
        else
        {
            StopTimer(Bite);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        Tell("was not patted in time, and takes the power from the machine");
        CutPower(machine);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));
}
