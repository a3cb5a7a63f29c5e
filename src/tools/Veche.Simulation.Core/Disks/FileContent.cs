namespace Veche.Simulation.Disks;

/// <summary>The bytes of a file: what was written, and for each sector written since the last sync what was there before.</summary>
internal sealed class FileContent(Stack<byte[]> spare)
{
    /// <summary>What a disk writes whole or not at all, in bytes.</summary>
    public const int SectorBytes = 512;

    private const int PieceBytes = 2 << 10;

    private readonly List<Unsynced> _unsynced = [];

    /// <summary>The bytes, in pieces. One that is missing is of zeros that nobody has written over, as most of a young segment is.</summary>
    private readonly List<byte[]?> _pieces = [];

    /// <summary>Bytes of the file that are durable, counted from its start.</summary>
    private int _syncedLength;

    private int _syncedFrom;
    private int _writtenFrom = int.MaxValue;

    /// <summary>Length as written.</summary>
    public int Length { get; private set; }

    /// <summary>
    /// Up to where the bytes are followed by something that was written after they were durable, and that is durable itself: whoever reads the
    /// file can tell that they were there. Behind that is what the last sync that had anything to do made durable, and what came later.
    /// </summary>
    public int ProvenLength => Math.Min(_syncedFrom, _writtenFrom);

    public bool HasUnsynced => _unsynced.Count > 0 || Length != _syncedLength;

    /// <summary>Immutable content that is not kept as bytes, such as a simulated engine's tables. It moves and is copied with the file.</summary>
    public object? Attachment { get; set; }

    /// <summary>A durable copy of it as it reads now.</summary>
    public FileContent Clone(Stack<byte[]> spareSectors)
    {
        var copy = new FileContent(spareSectors) { Length = Length, _syncedLength = Length, _syncedFrom = ProvenLength, Attachment = Attachment };
        copy._pieces.AddRange(_pieces.Select(static piece => (byte[]?)piece?.Clone()));
        return copy;
    }

    /// <summary>A copy of all of it.</summary>
    public byte[] ToArray()
    {
        byte[] bytes = new byte[Length];
        Read(0, bytes);
        return bytes;
    }

    /// <summary>Reads as much as there is from an offset on, at most a whole buffer.</summary>
    /// <returns>How much was read.</returns>
    public int Read(long offset, Span<byte> buffer)
    {
        int count = (int)Math.Clamp(Length - offset, 0, buffer.Length);
        for (int done = 0; done < count;)
        {
            (int number, int from) = Math.DivRem((int)offset + done, PieceBytes);
            Span<byte> part = buffer[done..Math.Min(count, done + PieceBytes - from)];
            if (number < _pieces.Count && _pieces[number] is { } piece)
            {
                piece.AsSpan(from, part.Length).CopyTo(part);
            }
            else
            {
                part.Clear();
            }

            done += part.Length;
        }

        return count;
    }

    /// <summary>True when there are only zeros from an offset on.</summary>
    public bool IsBlankFrom(long offset)
    {
        (int first, int from) = Math.DivRem((int)offset, PieceBytes);
        for (int number = first; number < _pieces.Count; number++)
        {
            if (_pieces[number] is { } piece && piece.AsSpan(number == first ? from : 0).ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }

        return true;
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        int from = checked((int)offset);
        int to = from + data.Length;
        if (data.ContainsAnyExcept((byte)0))
        {
            // Zeros are what was cut off: they prove nothing.
            _writtenFrom = Math.Min(_writtenFrom, from);
        }

        Length = Math.Max(Length, to);
        for (int sector = from / SectorBytes; sector * SectorBytes < to; sector++)
        {
            int start = sector * SectorBytes;
            Remember(sector, Math.Max(from, start) - start, Math.Min(to, start + SectorBytes) - start);
        }

        Put(from, data);
    }

    public void SetLength(long length)
    {
        int newLength = checked((int)length);
        (int last, int kept) = Math.DivRem(newLength, PieceBytes);
        if (last < _pieces.Count)
        {
            _pieces[last]?.AsSpan(kept).Clear();
            _pieces.RemoveRange(last + 1, _pieces.Count - last - 1);
        }

        Length = newLength;
    }

    public void Sync()
    {
        int kept = 0;
        for (int i = 0; i < _unsynced.Count; i++)
        {
            if (_unsynced[i].IsForgotten)
            {
                _unsynced[kept++] = _unsynced[i];
            }
            else
            {
                spare.Push(_unsynced[i].Old);
            }
        }

        _unsynced.RemoveRange(kept, _unsynced.Count - kept);
        _syncedLength = Length;
        if (_writtenFrom != int.MaxValue && kept == 0)
        {
            _syncedFrom = _writtenFrom;
            _writtenFrom = int.MaxValue;
        }
    }

    /// <summary>
    /// A sync failed. The system takes what it could not write for written: later syncs do nothing about it, and only writing the bytes again
    /// makes them durable after all.
    /// </summary>
    public void FailSync()
    {
        for (int i = 0; i < _unsynced.Count; i++)
        {
            _unsynced[i] = _unsynced[i] with { IsForgotten = true };
        }
    }

    /// <summary>Leaves of what was not synced what a crash leaves.</summary>
    public void Crash(CrashPlan plan, SimulationRandom random)
    {
        int length = Math.Min(Length, _syncedLength);
        int sum = plan.Keep + plan.Drop + plan.Tear + plan.Corrupt;
        foreach (Unsynced sector in _unsynced)
        {
            Span<byte> now = SectorAt(sector.Number);
            int draw = random.Below(sum);
            if (draw < plan.Keep)
            {
                length = Math.Max(length, Math.Min(Length, (sector.Number * SectorBytes) + sector.To));
                continue;
            }

            int kept = sector.From;
            if (draw >= plan.Keep + plan.Drop)
            {
                kept = random.Between(sector.From, sector.To);
                length = Math.Max(length, Math.Min(Length, (sector.Number * SectorBytes) + sector.To));
            }

            bool corrupts = draw >= plan.Keep + plan.Drop + plan.Tear;
            for (int i = kept; i < sector.To; i++)
            {
                // A byte that was to be written as it was is not at risk: half of a write is still the same.
                now[i] = corrupts && now[i] != sector.Old[i] ? (byte)random.Next() : sector.Old[i];
            }
        }

        SetLength(length);
        foreach (Unsynced sector in _unsynced)
        {
            spare.Push(sector.Old);
        }

        _unsynced.Clear();
        _syncedLength = Length;
        _syncedFrom = ProvenLength;
        _writtenFrom = int.MaxValue;
    }

    /// <summary>Changes durable bytes, as a disk does that forgets.</summary>
    public void Damage(int offset, ReadOnlySpan<byte> bytes) => Put(offset, bytes);

    private void Remember(int number, int from, int to)
    {
        for (int i = _unsynced.Count - 1; i >= 0; i--)
        {
            if (_unsynced[i].Number == number)
            {
                bool isForgotten = _unsynced[i].IsForgotten && (from > _unsynced[i].From || to < _unsynced[i].To);
                _unsynced[i] = _unsynced[i] with { From = Math.Min(from, _unsynced[i].From), To = Math.Max(to, _unsynced[i].To), IsForgotten = isForgotten };
                return;
            }
        }

        byte[] old = spare.TryPop(out byte[]? room) ? room : new byte[SectorBytes];
        SectorAt(number).CopyTo(old);
        _unsynced.Add(new Unsynced(number, from, to, old, false));
    }

    private void Put(int offset, ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            (int number, int from) = Math.DivRem(offset, PieceBytes);
            int count = Math.Min(data.Length, PieceBytes - from);
            data[..count].CopyTo(PieceOf(number).AsSpan(from));
            data = data[count..];
            offset += count;
        }
    }

    private Span<byte> SectorAt(int number)
    {
        (int piece, int from) = Math.DivRem(number * SectorBytes, PieceBytes);
        return PieceOf(piece).AsSpan(from, SectorBytes);
    }

    private byte[] PieceOf(int number)
    {
        while (_pieces.Count <= number)
        {
            _pieces.Add(null);
        }

        return _pieces[number] ??= new byte[PieceBytes];
    }

    private readonly record struct Unsynced(int Number, int From, int To, byte[] Old, bool IsForgotten);
}
