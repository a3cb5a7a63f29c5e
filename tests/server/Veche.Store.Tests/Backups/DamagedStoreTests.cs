using Veche.Raft;
using Veche.Store.Backups;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Backups.BackupHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>What can still be read of a store with damaged blocks.</summary>
public sealed class DamagedStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-damaged-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>Keys in hexadecimal. An exclamation mark follows one that is damaged.</summary>
    [Theory]
    [InlineData("01! 02 03! 04 05!")]
    [InlineData("01 050101! 050102 050103 09")]
    [InlineData("01 05! 0501 09")]
    [InlineData("0101 01FF01! 02")]
    [InlineData("01 0100! 010000 09")]
    [InlineData("01 05FF01! 05FF02 09")]
    [InlineData("01 05010101! 05010102 090909")]
    [InlineData("01 0501010101! 0501010102 09")]
    public void The_keys_around_damage_are_listed_once(string keys)
    {
        string[] all = keys.Split(' ');
        WriteDamaged(
            _directory,
            all.Select(static key => ((byte[])[KeyLayout.Current, .. Convert.FromHexString(key.TrimEnd('!'))], new byte[1])),
            key => all.Contains(Convert.ToHexString(key.AsSpan(1)) + "!"));
        using var store = new DamagedStore(_directory);
        Assert.Equal(
            all.Where(static key => !key.EndsWith('!')), store.KeysOf(KeyLayout.Current).Take(all.Length).Select(static key => Convert.ToHexString(key.Span)));
        Assert.Null(store.TryReadAll(KeyLayout.Current));
    }

    [Fact]
    public void The_index_names_the_newest_version_of_a_key_that_exists()
    {
        using StoreHarness source = StoreHarness.InMemory();
        source.DoAll([StoreHarness.PutOf("b", "1"), StoreHarness.PutOf("b", "2"), StoreHarness.PutOf("d", "1")]);
        source.Delete("d");
        WriteDamaged(_directory, PairsOf(source.Store.Engine).Where(static pair => pair.Key[0] == KeyLayout.Index), static _ => false);
        using var store = new DamagedStore(_directory);
        Assert.Equal([null, 3, null, null], "abcd".Select(key => store.TryFindVersion(B($"{key}"), out Revision? version) ? version?.Main : -1));
        Assert.Equal([B("b"), B("b"), B("d"), B("d")], store.KeysOf(KeyLayout.Index));
    }

    [Fact]
    public void A_replay_gets_every_record_that_is_not_derived_from_the_keys()
    {
        var meta = new StoreMeta(new LogPosition(9, 2), 7, 5, 4, 100, 3, 0, 0);
        (byte[] Key, byte[] Value)[] pairs = [.. Bytes("acdhilopsuwxy").SelectMany(static kind => new (byte[], byte[])[] { ([kind], [1]), ([kind, 1], [2]) })];
        WriteDamaged(_directory, [.. pairs, ([KeyLayout.Meta], meta.ToArray())], static _ => false);
        using var store = new DamagedStore(_directory);

        byte[] uncounted = (meta with { DataBytes = StoreMeta.Uncounted, Format = StoreMeta.ReferenceFormat }).ToArray();
        byte[] derived = [KeyLayout.Attachment, KeyLayout.Current, KeyLayout.History, KeyLayout.Index];
        Assert.Equal(Hex([.. pairs.Where(pair => !derived.Contains(pair.Key[0])), ([KeyLayout.Meta], uncounted)]), Hex(SalvageReplay.TryReadRecords([store])!));
    }
}
