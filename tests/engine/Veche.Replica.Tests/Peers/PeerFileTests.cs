using System.Numerics;
using Veche.Log;
using Veche.Replica.Peers;
using Veche.Replica.Recovery;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Peers;

/// <summary>The file that keeps what a member knows of its peers.</summary>
public sealed class PeerFileTests
{
    private readonly MemoryDisk _disk = new(canCrash: true);

    [Fact]
    public void What_was_saved_survives_a_crash_and_is_not_saved_twice()
    {
        _disk.Replace("peers.tmp", new byte[500]);
        PeerIdentities known = PeerFile.Open(_disk, Self, LogOf(0));
        known.Follow(Three, isCommitted: true);
        known.Admit(Third, 31);
        PeerFile.Save(_disk, known);
        PeerFile.Save(_disk, known);
        Assert.Equal(1, _disk.SyncCount);
        Assert.Equal(known.Tell(hasEntries: true), PeerFile.Open(_disk.Crash(static () => false), Self, LogOf(1)).Tell(hasEntries: true));
    }

    [Fact]
    public void A_failed_save_leaves_it_unsaved()
    {
        PeerIdentities known = PeerFile.Open(_disk, Self, LogOf(0));
        _disk.SyncFailure = "Input/output error";
        Assert.Throws<IOException>(() => PeerFile.Save(_disk, known));
        Assert.Equal((true, false), (known.IsUnsaved, _disk.Exists(PeerFile.Name)));
    }

    [Theory]
    [InlineData(0, 0, null, true)]
    [InlineData(1, 0, null, false)]
    [InlineData(0, 1, null, false)]
    [InlineData(0, 0, 0L, false)]
    public void Only_a_new_log_shows_its_founders(int entries, int after, long? lostThroughTerm, bool areKnown) => Assert.Equal(
        areKnown ? Founders.Of([Third, Self, Second], 0) : default,
        PeerFile.Open(_disk, Self, LogOf(entries, after) with { LostThroughTerm = lostThroughTerm }).Founders);

    [Fact]
    public void A_restore_names_the_founders_unless_the_file_has_them()
    {
        new RestoredFounders(7, [Self, Second]).Begin(_disk);
        RestoredFounders.Complete(_disk);
        PeerIdentities known = PeerFile.Open(_disk, Self, LogOf(0, after: 5));
        Assert.Equal(Founders.Of([Self, Second], 7), known.Founders);
        Assert.NotEqual(Founders.Of([Self, Second], 8), known.Founders);
        known.Founders = new Founders(10);
        PeerFile.Save(_disk, known);
        Assert.Equal(new Founders(10), PeerFile.Open(_disk, Self, LogOf(0, after: 5)).Founders);
    }

    [Fact]
    public void Every_changed_byte_and_every_truncation_is_damage()
    {
        PeerFile.Save(_disk, PeerFile.Open(_disk, Self, LogOf(0)));
        byte[] bytes = _disk.ReadAll(PeerFile.Name);
        for (int i = 0; i < bytes.Length; i++)
        {
            Assert.Throws<InvalidDataException>(() => Open(bytes[..i]));
            Assert.Throws<InvalidDataException>(() => Open([.. bytes[..i], (byte)(bytes[i] ^ 1), .. bytes[(i + 1)..]]));
        }
    }

    [Fact]
    public void A_valid_checksum_excuses_neither_a_later_version_nor_half_a_record()
    {
        Assert.Empty(Open(Sealed([1])).Tell(hasEntries: true));
        Assert.Throws<InvalidDataException>(() => Open(Sealed([2])));
        Assert.Throws<InvalidDataException>(() => Open(Sealed([1, 2, 3])));

        static byte[] Sealed(byte[] content) =>
            [.. content, .. BitConverter.GetBytes(~content.Aggregate(~0u, static (crc, next) => BitOperations.Crc32C(crc, next)))];
    }

    private PeerIdentities Open(byte[] bytes)
    {
        _disk.Replace(PeerFile.Name, bytes);
        return PeerFile.Open(_disk, Self, LogOf(1));
    }
}
