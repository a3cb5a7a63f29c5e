namespace Veche.Server.Admission;

/// <summary>
/// Says no early. A write that would wait longer than the bound, at the rate at which writes are completed, is refused before it costs anything: whoever is let
/// in is answered in about that time, and whoever is refused knows it at once and that nothing happened. Where more than half of the room is taken, nobody gets
/// more than an equal share of it, so that one client with much to do does not crowd out the others. Reads and lease keep-alives do not pass here at all.
/// Safe to use from any thread; a write costs a few interlocked adds, and no lock.
/// </summary>
/// <param name="delayBoundMs">Longest expected wait, in milliseconds; 0 refuses nothing.</param>
internal sealed class WriteAdmission(int delayBoundMs)
{
    /// <summary>So many are admitted until an overload has lasted: a burst, an election or a stall passes by itself.</summary>
    public const int LeastRoom = 20_000;

    /// <summary>So many are let in where those before them wait longer than the bound, however slow the cluster is.</summary>
    public const int LeastRoomBehind = 64;

    /// <summary>A client may have so many under way, however many the others have, until half as many again as there is room for are there.</summary>
    public const int LeastShare = 16;

    private const long MostRoom = 1 << 20;
    private const long RenewedEveryMs = 100;

    private readonly CompletionRate _rate = new(delayBoundMs);
    private long _underWay;
    private long _clients;
    private long _room = LeastRoom;
    private long _renewedAtMs;
    private long _refusedForRoom;
    private long _refusedForShare;
    private long _refusedForBacklog;

    /// <summary>Writes under way.</summary>
    public long UnderWay => Volatile.Read(ref _underWay);

    /// <summary>How many may be.</summary>
    public long Room => Volatile.Read(ref _room);

    /// <summary>Clients that have something under way.</summary>
    public long Clients => Volatile.Read(ref _clients);

    /// <summary>Refused because all of the room was taken.</summary>
    public long RefusedForRoom => Interlocked.Read(ref _refusedForRoom);

    /// <summary>Refused because the client had its share.</summary>
    public long RefusedForShare => Interlocked.Read(ref _refusedForShare);

    /// <summary>Refused after admission, because too much waited to be proposed, committed or applied.</summary>
    public long RefusedForBacklog => Interlocked.Read(ref _refusedForBacklog);

    public void CountRefusalForBacklog() => Interlocked.Increment(ref _refusedForBacklog);

    /// <summary>Lets a write in, or does not. One that was let in must <see cref="Leave"/>.</summary>
    /// <param name="client">Whose it is.</param>
    /// <param name="nowMs">By a clock that does not jump, in milliseconds.</param>
    public bool TryEnter(ClientShare client, long nowMs)
    {
        long underWay = Interlocked.Increment(ref _underWay);
        int own = client.Begin();
        if (own == 1)
        {
            Interlocked.Increment(ref _clients);
        }

        bool isRefused = Refuses(underWay, own, nowMs);
        if (isRefused)
        {
            End(client);
        }

        return !isRefused;
    }

    /// <summary>Refuses a write that <see cref="TryEnter"/> would refuse now, before its request is read.</summary>
    public bool RefusesAtOnce(ClientShare client, long nowMs) => Refuses(UnderWay + 1, client.UnderWay + 1, nowMs);

    /// <summary>A write that was let in has ended.</summary>
    /// <param name="client">Whose it was.</param>
    /// <param name="isCompleted">It was answered; otherwise it says nothing about how fast the cluster is.</param>
    /// <param name="beganMs">When it was let in.</param>
    /// <param name="nowMs">By a clock that does not jump, in milliseconds.</param>
    public void Leave(ClientShare client, bool isCompleted, long beganMs, long nowMs)
    {
        if (isCompleted)
        {
            _rate.Completed(nowMs - beganMs, nowMs);
        }

        End(client);
    }

    /// <summary>Who has few under way finds room beyond the room: those who were there before have shared it among themselves.</summary>
    private static bool IsFull(long underWay, int own, long room) => underWay > own switch
    {
        // Clients that wait for each answer slow down by themselves, so a backlog does not lower their limit.
        1 => Math.Max(room, LeastRoom) * 3 / 2,
        <= LeastShare => room * 3 / 2,
        _ => room,
    };

    /// <summary>The counts include the write that asks.</summary>
    private bool Refuses(long underWay, int own, long nowMs)
    {
        Renew(nowMs);
        long room = Room;
        bool isFull = IsFull(underWay, own, room);
        if (delayBoundMs == 0 || !(isFull || (underWay > room / 2 && own > Math.Max(LeastShare, room / Math.Max(1, Clients)))))
        {
            return false;
        }

        Interlocked.Increment(ref isFull ? ref _refusedForRoom : ref _refusedForShare);
        return true;
    }

    private void End(ClientShare client)
    {
        Interlocked.Decrement(ref _underWay);
        if (client.End() == 0)
        {
            Interlocked.Decrement(ref _clients);
        }
    }

    private void Renew(long nowMs)
    {
        long renewed = Volatile.Read(ref _renewedAtMs);
        if (nowMs - renewed >= RenewedEveryMs && Interlocked.CompareExchange(ref _renewedAtMs, nowMs, renewed) == renewed)
        {
            // By Little's law: so many under way wait for the bound, at this rate.
            Volatile.Write(ref _room, Math.Clamp(_rate.Best(nowMs) * delayBoundMs / 1000, _rate.IsBehind ? LeastRoomBehind : LeastRoom, MostRoom));
        }
    }
}
