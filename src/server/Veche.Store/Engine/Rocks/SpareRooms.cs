namespace Veche.Store.Engine.Rocks;

/// <summary>Room for writes that is used again: to make it anew costs more than to fill it. Safe to use from several threads.</summary>
internal sealed class SpareRooms
{
    /// <summary>As many as leave together, about.</summary>
    private const int MostRooms = 24;

    public const int RoomBytes = RocksSizes.GatheredBytes;

    private readonly Stack<(byte[] Bytes, Write[] Writes)> _rooms = new();

    /// <summary>Room for the bytes of writes to come, and for so many sorted writes.</summary>
    public (byte[] Bytes, Write[] Writes) Take(int writes)
    {
        (byte[] Bytes, Write[] Writes) room;
        lock (_rooms)
        {
            if (!_rooms.TryPop(out room))
            {
                room = (GC.AllocateUninitializedArray<byte>(RoomBytes), []);
            }
        }

        return room.Writes.Length >= writes ? room : (room.Bytes, new Write[writes + (writes / 4)]);
    }

    public void Give(byte[] bytes, Write[] writes)
    {
        // What is larger came from a single large batch.
        if (bytes.Length == RoomBytes)
        {
            lock (_rooms)
            {
                if (_rooms.Count < MostRooms)
                {
                    _rooms.Push((bytes, writes));
                }
            }
        }
    }
}
