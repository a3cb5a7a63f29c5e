using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Ping;

/// <summary>A database that answers once its own disk has synced, and sends its log on meanwhile. It is what its manager tells it to be.</summary>
internal sealed class PingDatabase(int manager, bool isFirst) : ShippingNode
{
    private const int Report = FirstOwnTimer;
    private const long ReportMs = 100;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        Reload(kept);
        ApplyThrough(End);
        if (isFirst && kept.Count == 0 && !HasLostDisk)
        {
            Lead(1);
        }

        SetTimer(Report, ReportMs);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        if (message is Become become)
        {
            if (become.IsPrimary && !IsPrimary)
            {
                Lead(become.Epoch);
            }
            else if (!become.IsPrimary && (IsPrimary || Primary != become.Primary))
            {
                Follow(become.Primary, become.Epoch);
            }
        }
        else
        {
            base.Receive(from, message);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer != Report)
        {
            base.Ring(timer);
            return;
        }

        Send(manager, new Status(IsPrimary, Math.Max(Epoch, LastEpoch), End));
        SetTimer(Report, ReportMs);
    }

    /// <summary>F5.</summary>
    protected internal override void Ask(Request request)
    {
        if (!IsPrimary)
        {
            Answer(request, Clients.Answer.Refused("not the primary", Primary));
        }
        else if (!State.Fits(request))
        {
            Answer(request, Clients.Answer.Differs);
        }
        else if (request.IsWrite)
        {
            ApplyThrough(Ship(request.Key, request.Value));
            Sync(() => Answer(request, Clients.Answer.Done));
        }
        else
        {
            Answer(request, State.Read(request));
        }
    }
}
