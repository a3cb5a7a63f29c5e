using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Reads beside the thread that applies.</summary>
public sealed class SharedStateMachineTests
{
    [Fact]
    public void Who_reads_in_the_midst_of_a_change_waits_for_its_end()
    {
        var pair = new Pair();
        var shared = new SharedStateMachine<Pair>(pair);
        (int, int) seen = default;
        Thread? reader = null;
        pair.HalfWay = () => reader = StartAndWaitUntilItIsDoneOrBlocked(() => seen = shared.Read(static pair => (pair.Left, pair.Right)));
        shared.Apply(OneCommand());
        reader!.Join();
        Assert.Equal((1, 1), seen);
    }

    [Fact]
    public void A_change_waits_for_who_reads_and_readers_do_not_wait_for_each_other()
    {
        var shared = new SharedStateMachine<Pair>(new Pair());
        Thread? writer = null;
        (int, int) seen = shared.Read(pair =>
        {
            int other = 0;
            var reader = new Thread(() => other = shared.Read(static pair => pair.Left + 5));
            reader.Start();
            reader.Join();
            int left = pair.Left;
            writer = StartAndWaitUntilItIsDoneOrBlocked(() => shared.Apply(OneCommand()));
            return (left + other, pair.Right);
        });
        writer!.Join();
        Assert.Equal((5, 0), seen);
        Assert.Equal(1, shared.Read(static pair => pair.Right));
    }

    [Fact]
    public void Half_a_change_is_never_read_until_a_whole_state_takes_its_place()
    {
        var pair = new Pair { HalfWay = static () => throw new StateDamagedException("a bit has flipped") };
        var shared = new SharedStateMachine<Pair>(pair);
        Assert.Throws<StateDamagedException>(() => shared.Apply(OneCommand()));
        Assert.Equal("the state cannot be read: a bit has flipped", Assert.Throws<RefusedException>(() => shared.Read(static pair => pair.Left)).Message);
        shared.Restore(new MemoryStream([7, 7]), new LogPosition(1, 1));
        Assert.Equal(14, shared.Read(static pair => pair.Left + pair.Right));
    }

    private static ApplyBatch OneCommand()
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(1, 1), EntryKind.Command, default, WantsResult: true));
        return batch;
    }

    private static Thread StartAndWaitUntilItIsDoneOrBlocked(Action action)
    {
        var thread = new Thread(() => action()) { IsBackground = true };
        thread.Start();
        SpinWait.SpinUntil(() => (thread.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);
        return thread;
    }

    private sealed class Pair : InMemoryStateMachine
    {
        public int Left { get; private set; }

        public int Right { get; private set; }

        public Action HalfWay { get; set; } = static () => { };

        protected override object? Apply(ReadOnlySpan<byte> command)
        {
            Left++;
            HalfWay();
            Right++;
            return null;
        }

        protected override void Save(Stream destination) => destination.Write([(byte)Left, (byte)Right]);

        protected override void Load(Stream source) => (Left, Right) = (source.ReadByte(), source.ReadByte());
    }
}
