using Veche.Raft;
using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

/// <summary>What a log makes, when it opens, of what a crash, damage or somebody else has left.</summary>
public sealed class LogOpeningTests
{
    /// <summary>Of a write that was interrupted the beginning may be lost and a later piece kept. No whole record shows, yet nothing of it may stay.</summary>
    [Fact]
    public void Pieces_of_a_write_whose_beginning_was_lost_do_not_stay()
    {
        var disk = new MemoryDisk();
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 1, 100));
            log.Sync();
        }

        string name = NewestSegment(disk);
        byte[] bytes = disk.ReadAll(name);
        int end = bytes.AsSpan().TrimEnd((byte)0).Length;
        bytes.AsSpan(end + 512, 700).Fill(0xC3);
        disk.Replace(name, bytes);
        LogRecovery recovery = Open(disk);
        using (recovery.Log)
        {
            Assert.Equal(1, recovery.Log.Last.Index);
            Assert.DoesNotContain((byte)0xC3, disk.ReadAll(name)[end..]);
        }
    }

    /// <summary>What is read of a young segment ends a little behind what was written; a record may go on in zeros for longer than that.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(4000)]
    [InlineData(5000)]
    [InlineData(40_000)]
    public void An_entry_that_ends_in_many_zeros_is_read_whole(int size)
    {
        var disk = new MemoryDisk();
        WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 3, 100));
        log.Write(Entries(2, 2, 3, size));
        log.Sync();

        // It is not closed, which would write something behind the zeros.
        LogRecovery recovered = Open(disk);
        using (recovered.Log)
        {
            Assert.Equal([100, size], ReadAll(recovered.Log).Select(static entry => entry.Data.Length));
            Assert.All(ReadAll(recovered.Log)[1].Data.ToArray(), static octet => Assert.Equal(0, octet));
            recovered.Log.Write(Entries(3, 3, 3, 10));
            recovered.Log.Sync();
        }

        LogRecovery again = Open(disk);
        using (again.Log)
        {
            Assert.Equal(3, again.Log.Last.Index);
        }
    }

    /// <summary>
    /// The last write is cut at every byte, and what remains behind the cut is zeros or garbage: always exactly the writes before it are there.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(0xA5)]
    public void A_write_torn_at_any_byte_is_cut_whole(byte filler)
    {
        var disk = new MemoryDisk();
        WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, 40, 41));
        log.Sync();
        int end = Used(disk);
        log.Write(new LogWrite { WriteId = 2, HardState = new HardState(2, new MemberId(3)), Entries = Entries(2, 3, 2, 50, 60).Entries });
        log.Sync();
        string name = NewestSegment(disk);
        byte[] whole = disk.ReadAll(name);

        // The zeros that fill up the last record (60 bytes of payload, 4 of filling) carry nothing.
        int last = Used(disk) - 4;
        for (int cut = end; cut < last; cut++)
        {
            byte[] torn = [.. whole];
            torn.AsSpan(cut, last - cut).Fill(filler);
            if (torn.AsSpan().SequenceEqual(whole))
            {
                continue;
            }

            var damaged = new MemoryDisk();
            damaged.Replace(name, torn);
            LogRecovery recovered = Open(damaged);
            Assert.True(recovered.Log.Last == new LogPosition(2, 1), $"cut at {cut}: {recovered.Log.Last}");
            Assert.Equal(default, recovered.Start.HardState);

            // And what is written next is not confused with what was cut.
            recovered.Log.Write(Entries(1, 3, 4, 20));
            recovered.Log.Sync();
            LogRecovery again = Open(damaged);
            Assert.Equal(new LogPosition(3, 4), again.Log.Last);
            Assert.Equal(0, again.TornTailBytesCut);
        }
    }

    [Fact]
    public void Any_flipped_bit_before_the_last_write_is_found()
    {
        var disk = new MemoryDisk();
        int end;
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 1, 20, 21));
            log.Sync();
            end = Used(disk);
            log.Write(Entries(2, 3, 1, 22));
            log.Sync();
        }

        string name = NewestSegment(disk);
        byte[] whole = disk.ReadAll(name);
        for (int at = 0; at < end; at++)
        {
            byte[] flipped = [.. whole];
            flipped[at] ^= (byte)(1 << (at % 8));
            var damaged = new MemoryDisk();
            damaged.Replace(name, flipped);
            Exception? thrown = Xunit.Record.Exception(() => Open(damaged));
            bool padding = thrown is null && at > 0;
            if (padding)
            {
                // Only the zeros that fill a record up to eight bytes carry nothing.
                Assert.Equal(0, whole[at]);
                Assert.Equal(new LogPosition(3, 1), Open(damaged).Log.Last);
            }
            else
            {
                Assert.IsAssignableFrom<LogOpenException>(thrown);
            }
        }
    }

    [Fact]
    public void After_a_clean_end_even_the_last_write_is_known_to_have_been_durable()
    {
        var disk = new MemoryDisk();
        int at;
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 1, 40));
            log.Sync();
            at = Used(disk) - 10;
        }

        byte[] bytes = disk.ReadAll(NewestSegment(disk));
        bytes[at] ^= 1;
        disk.Replace(NewestSegment(disk), bytes);
        Assert.Throws<LogDamagedException>(() => Open(disk));
    }

    /// <summary>Its checksum is right and it would make sense there; only the running hash tells.</summary>
    [Theory]
    [InlineData((byte)RecordType.HardState)]
    [InlineData((byte)RecordType.Entry)]
    public void An_older_record_in_the_place_of_a_newer_one_is_found(byte type)
    {
        var disk = new MemoryDisk();
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(new LogWrite { WriteId = 1, HardState = new HardState(3, new MemberId(2)) });
            log.Write(Entries(2, 1, 3, 100));
            log.Sync();
            log.Write(new LogWrite { WriteId = 3, HardState = new HardState(4, new MemberId(3)), KeepThrough = 0, Entries = Entries(3, 1, 4, 100).Entries });
            log.Sync();
            log.Write(Entries(4, 2, 4, 100));
            log.Sync();
        }

        string name = NewestSegment(disk);
        byte[] bytes = disk.ReadAll(name);
        List<(int Offset, int Size)> places = [];
        for (int offset = SegmentHeader.TryDecode(bytes, name)!.Encode().Length;
            Record.TryRead(bytes.AsSpan(offset), Options.Salt, out Record record);
            offset += record.Size)
        {
            if ((byte)record.Type == type)
            {
                places.Add((offset, record.Size));
            }
        }

        Assert.Equal(places[0].Size, places[1].Size);
        bytes.AsSpan(places[0].Offset, places[0].Size).CopyTo(bytes.AsSpan(places[1].Offset));
        disk.Replace(name, bytes);
        Assert.Throws<LogDamagedException>(() => Open(disk));
    }

    /// <summary>
    /// What clients store may look like records that prove damage. When a crash tears the write that carries it, the write is cut like any other.
    /// </summary>
    /// <param name="firstSize">Size of the entry before that write: after a large one it begins a segment, and what is torn is the head.</param>
    [Theory]
    [InlineData(100)]
    [InlineData(61_000)]
    public void A_value_full_of_forged_records_does_not_make_a_torn_write_look_like_damage(int firstSize)
    {
        var disk = new MemoryDisk();
        WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, firstSize));
        log.Sync();
        (string before, int end) = (NewestSegment(disk), Used(disk));
        log.Write(new LogWrite { WriteId = 2, Entries = [Entries(2, 2, 1, 100).Entries[0], new Entry(3, 1, EntryKind.Command, ForgedRecords())] });
        log.Sync();
        string name = NewestSegment(disk);
        Assert.Equal(firstSize == 100, name == before);
        byte[] bytes = disk.ReadAll(name);
        bytes.AsSpan(name == before ? end : 0, 100).Clear();
        disk.Replace(name, bytes);
        LogRecovery recovery = Open(disk);
        Assert.Equal(new LogPosition(1, 1), recovery.Log.Last);
        recovery.Log.Write(Entries(3, 2, 2, 50));
        recovery.Log.Sync();
        Assert.Equal(new LogPosition(2, 2), Open(disk).Log.Last);
    }

    /// <summary>Its records have no salt. It gets one with its next segment, and keeps that whatever the processes after it would take.</summary>
    [Fact]
    public void A_log_of_the_version_before_is_read_and_goes_on()
    {
        var disk = new MemoryDisk();
        using (WriteAheadLog log = WriteAheadLog.Open(disk, Options with { Salt = 0 }).Log)
        {
            log.Write(Entries(1, 1, 1, 100));
            log.Sync();
        }

        SetVersion(disk, 1);
        for (uint start = 1; start <= 4; start++)
        {
            using WriteAheadLog log = WriteAheadLog.Open(disk, Options with { Salt = start }).Log;
            Assert.Equal(start, log.Last.Index);
            log.Write(Entries(1, start + 1, 1, 40_000));
            log.Sync();
        }

        using WriteAheadLog last = Open(disk).Log;
        Assert.Equal([100, 40_000, 40_000, 40_000, 40_000], ReadAll(last).Select(static entry => entry.Data.Length));
        Assert.Equal(
            [0u, 2, 2, 2],
            disk
                .List()
                .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
                .Select(name => SegmentHeader.TryDecode(disk.ReadAll(name), name)!.Salt));
    }

    [Fact]
    public void The_recovery_table_has_a_line_for_everything()
    {
        foreach (Finding finding in Enum.GetValues<Finding>())
        {
            foreach (Behind behind in Enum.GetValues<Behind>())
            {
                Verdict verdict = RecoveryTable.Judge(finding, behind);
                Assert.Equal(finding != Finding.Good && behind == Behind.Later, verdict == Verdict.Damaged);
                Assert.Equal(finding == Finding.Good, verdict == Verdict.Accept);
            }
        }
    }

    /// <summary>
    /// A head and the first records behind it are one write, of which a power loss may lose the head alone; once something later was written, that is damage.
    /// </summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_head_that_was_lost_with_its_first_write_is_no_damage(bool isFollowed, bool isFirstWithSalt)
    {
        var disk = new MemoryDisk();
        WriteAheadLog.Open(disk, Options with { Salt = isFirstWithSalt ? 0 : Options.Salt }).Log.Dispose();
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 5, [.. Enumerable.Repeat(4000, 14)]));
            log.Sync();
            log.Write(Entries(2, 15, 5, 5000, 500));
            log.Sync();
            if (isFollowed)
            {
                log.Write(Entries(3, 17, 5, 10));
                log.Sync();
            }

            string name = NewestSegment(disk);
            byte[] bytes = disk.ReadAll(name);
            bytes.AsSpan(0, MemoryDisk.SectorBytes).Clear();
            disk.Replace(name, bytes);
            if (isFollowed)
            {
                Assert.Throws<LogDamagedException>(() => Open(disk));
            }
            else
            {
                Assert.Equal(new LogPosition(14, 5), Open(disk).Log.Last);
            }
        }
    }

    [Fact]
    public void A_missing_segment_is_found()
    {
        var disk = new MemoryDisk();
        using (WriteAheadLog log = Open(disk).Log)
        {
            for (int i = 1; i <= 60; i++)
            {
                log.Write(Entries(i, i, 1, 4000));
                log.Sync();
            }
        }

        List<string> segments = [.. disk.List().Where(static name => name.EndsWith(".log", StringComparison.Ordinal))];
        Assert.True(segments.Count >= 3);
        disk.Delete(segments[1]);
        Assert.Throws<LogDamagedException>(() => Open(disk));
        disk.Delete(segments[0]);
        Assert.Throws<LogDamagedException>(() => Open(disk));
    }

    [Fact]
    public void Files_of_another_member_or_a_later_version_are_refused()
    {
        var disk = new MemoryDisk();
        Open(disk).Log.Dispose();
        Assert.Throws<WrongIdentityException>(() => Open(disk, new LogIdentity(7, new MemberId(2))));
        Assert.Throws<WrongIdentityException>(() => Open(disk, new LogIdentity(8, new MemberId(1))));
        SetVersion(disk, 4);
        Assert.Contains("version 4", Assert.Throws<NewerFormatException>(() => Open(disk)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_a_log_holds_when_it_opens_is_durable_even_if_its_last_sync_never_happened()
    {
        // The write reached the system and the sync did not: the process was killed in between, or the sync failed.
        var disk = new MemoryDisk(canCrash: true);
        WriteAheadLog first = Open(disk).Log;
        first.Write(Entries(1, 1, 1, 10));
        first.Sync();
        first.Write(Entries(2, 2, 1, 10));
        disk.SyncFailure = "Input/output error";
        Assert.Throws<LogFailedException>(first.Sync);
        disk.SyncFailure = null;

        // The next process sees the entry and may acknowledge it; so it must be there after a power loss.
        Assert.Equal(2, Open(disk).Log.Last.Index);
        Assert.Equal(2, Open(disk.Crash(static () => false)).Log.Last.Index);
    }

    private static void SetVersion(MemoryDisk disk, byte version)
    {
        string name = NewestSegment(disk);
        byte[] bytes = disk.ReadAll(name);
        bytes[8] = version;
        int length = BitConverter.ToInt32(bytes, 12);
        BitConverter.GetBytes(Checksum.Crc32C(bytes.AsSpan(0, length - 4))).CopyTo(bytes, length - 4);
        disk.Replace(name, bytes);
    }

    /// <summary>
    /// A record that was never written, which says that something unknown had been durable before it; once for each place that a value may begin at.
    /// </summary>
    private static byte[] ForgedRecords()
    {
        int stride = Record.SizeOf(0) + 1;
        byte[] value = new byte[8 * stride];
        for (int i = 0; i < 8; i++)
        {
            Record.Write(
                value.AsSpan(i * stride), salt: 0, RecordType.HardState, EntryKind.NoOp, endsWrite: true, 9, 9, chainBefore: 9, durableChain: 9, default);
        }

        return value;
    }

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(1_500_000, false)]
    [InlineData(100_000, true)]
    [InlineData(1_500_000, true)]
    public void Opening_holds_a_record_in_memory_and_not_a_segment(int size, bool isLastLengthDamaged)
    {
        var disk = new MemoryDisk();
        LogOptions options = Options with { SegmentBytes = 16 << 20 };
        int count = 21_000_000 / size;
        WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
        for (int i = 1; i <= count; i++)
        {
            log.Write(Entries(i, i, 2, size));
            log.Sync();
        }

        if (isLastLengthDamaged)
        {
            byte[] bytes = disk.ReadAll(NewestSegment(disk));
            bytes[bytes.AsSpan().LastIndexOf(BitConverter.GetBytes(size)) + 2] |= 0x80;
            disk.Replace(NewestSegment(disk), bytes);
            count--;
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        using WriteAheadLog opened = WriteAheadLog.Open(disk, options).Log;
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5 << 20);
        Assert.Equal(count, opened.Last.Index);
        Assert.All(ReadAll(opened), entry => Assert.True(entry.Data.Span.SequenceEqual(Payload(entry.Index, 2, size))));
    }
}
