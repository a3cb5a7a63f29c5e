using System.IO.Hashing;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Images;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;
using Veche.Store.Tests.Formats;
using static Veche.Store.Tests.Backups.BackupHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>The bytes of an image, and what a failure to load one leaves.</summary>
public sealed class ImageInstallerTests
{
    private static readonly LogPosition Position = new(2, 1);
    private static readonly (byte[] Key, byte[] Value) Meta = ([KeyLayout.Meta], new StoreMeta(Position, 1, 0, 0, 0, 0, 0, 0).ToArray());

    private readonly RefusingHome _home = new();
    private readonly List<string> _failedRemovals = [];
    private readonly Installer _installer;

    public ImageInstallerTests() => _installer = new Installer(_home, static () => ValueReference.MinValueBytes, _failedRemovals.Add);

    [Fact]
    public void The_image_for_a_witness_has_only_the_members_and_those_that_were_removed()
    {
        (byte[], byte[])[] members = [(KeyLayout.MemberKey(1), [1]), (KeyLayout.MemberKey(2), [2]), (KeyLayout.RemovedKey(3), [])];
        using var engine = new MemoryEngine();
        Fill(engine, [.. members, ([KeyLayout.Current], [1]), ([KeyLayout.Auth], [1]), ([KeyLayout.Standby], [1])]);
        using var image = new WitnessImage(engine.OpenView(), Position);
        Assert.Equal(ImageOf([Meta, .. members]), Written(image.WriteTo));
    }

    [Theory]
    [InlineData(-1, 0, typeof(InvalidDataException))]
    [InlineData(1, -1, typeof(InvalidDataException))]
    [InlineData(1, 256 << 20, typeof(InvalidDataException))]
    [InlineData(int.MaxValue, int.MaxValue, typeof(InvalidDataException))]
    [InlineData(0, 256 << 20, typeof(EndOfStreamException))]
    public void The_lengths_of_a_pair_are_checked_before_reading_goes_on(int keyBytes, int valueBytes, Type refusal) =>
        Assert.Throws(refusal, () => _installer.LoadSuccessor(new MemoryStream([.. "vechekv1"u8, .. Four(keyBytes, valueBytes)]), Position));

    [Theory]
    [InlineData("vechekv2")]
    [InlineData("vechestg")]
    public void Only_an_image_of_this_version_is_staged(string magic) =>
        Assert.Throws<InvalidDataException>(() => _installer.Stage(new MemoryStream(With(ImageOf(Meta), 0, Bytes(magic))), Position, Stream.Null));

    [Fact]
    public void A_state_that_cannot_be_staged_gets_no_receipt_and_its_removal_is_tried()
    {
        using var receipt = new MemoryStream();
        Assert.Same(_home.Failure, Assert.Throws<IOException>(() => _installer.Stage(new MemoryStream(ImageOf(Meta)), Position, receipt)));
        Assert.Equal(0, receipt.Length);
        Assert.Equal(["it is busy"], _failedRemovals);
    }

    [Fact]
    public void A_lack_of_space_is_wrapped_once()
    {
        StateFullException Load() => Assert.Throws<StateFullException>(() => _installer.LoadSuccessor(new MemoryStream(ImageOf(Meta)), Position));

        _home.Failure = new IOException("No space left on device");
        Assert.Same(_home.Failure, Load().InnerException);
        _home.Failure = new StateFullException("the volume is full");
        Assert.Same(_home.Failure, Load());
    }

    [Fact]
    public void A_state_is_flushed_before_it_becomes_the_current_one()
    {
        using StoreHarness source = StoreWith(ValueReference.MinValueBytes);
        using var image = new MemoryStream(ImageOf([.. PairsOf(source.Store.Engine)]));
        string[] flushed = [];
        _home.Successor.Flushing = () => flushed = Hex(PairsOf(_home.Successor));
        Assert.Throws<IOException>(() => _installer.LoadSuccessor(image, source.Store.Applied));
        Assert.Equal(Hex(PairsOf(source.Store.Engine)), flushed);
    }

    private static StoreHarness StoreWith(int largeValueBytes)
    {
        StoreHarness store = new ObservedHome().Open(largeValueBytes);
        store.Put("a", "1");
        store.Put("b", new string('b', 2000));
        store.Put("c", new string('c', 2000));
        return store;
    }

    private static byte[] ImageOf(params (byte[] Key, byte[] Value)[] pairs)
    {
        byte[] body = [.. pairs.SelectMany(static pair => Four(pair.Key.Length, pair.Value.Length).Concat(pair.Key).Concat(pair.Value)), .. Four(0, 0)];
        return [.. "vechekv1"u8, .. body, .. BitConverter.GetBytes(XxHash3.HashToUInt64(body))];
    }

    /// <summary>Its successor can be filled, but not staged, installed or removed.</summary>
    private sealed class RefusingHome : IStoreHome, IStagedStores
    {
        public IOException Failure { get; set; } = new("Input/output error");

        public FailingEngine Successor { get; } = new();

        public bool AwaitsState => false;

        public IStagedStores? Staged => this;

        public IKeyValueEngine OpenEngine() => throw new NotSupportedException();

        public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor() => (Successor, () => throw Failure);

        public void Add(IKeyValueEngine successor, LogPosition position) => throw Failure;

        public (IKeyValueEngine Engine, Action MakeCurrent)? Open(LogPosition position) => null;

        public void Remove(IKeyValueEngine engine) => throw new IOException("it is busy");

        public void Remove(Func<LogPosition, bool> isObsolete) => throw new NotSupportedException();

        public void MarkDamaged() => throw new NotSupportedException();
    }
}
