using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Images;

/// <summary>Where the bytes of an image are kept, and how they are read.</summary>
public sealed class StateImageTests
{
    private const int InMemory = 4 << 20;

    [Fact]
    public void A_buffer_moves_to_its_file_once_beyond_4_MiB_and_keeps_content_and_position()
    {
        using var file = new MemoryStream();
        using var buffer = new SpillBuffer(() => file);
        buffer.WriteByte(7);
        buffer.Position = InMemory - 2;
        buffer.Write([1, 2]);
        Assert.Equal(0, file.Length);
        buffer.Seek(-1, SeekOrigin.End);
        buffer.Write([9, 3, 4, 9], 1, 2);
        buffer.WriteByte(5);
        Assert.Equal(7, file.GetBuffer()[0]);
        Assert.Equal("01030405", Convert.ToHexString(file.GetBuffer().AsSpan((InMemory - 2)..(int)file.Length)));
    }

    [Fact]
    public void Without_a_file_it_stays_in_memory()
    {
        using var buffer = new SpillBuffer(spillTo: null);
        SaveLarge(buffer);
        Assert.Equal(InMemory + 1, buffer.Length);
    }

    [Fact]
    public void The_file_is_closed_with_the_image()
    {
        using var file = new MemoryStream();
        var image = StateImage.Of(At(1), frozen: null, SaveLarge, () => file);
        Assert.True(file.CanRead);
        image.Dispose();
        Assert.False(file.CanRead);
    }

    [Fact]
    public void The_file_is_closed_when_the_save_fails()
    {
        using var file = new MemoryStream();
        Assert.Throws<IOException>(() => StateImage.Of(At(1), frozen: null, Fail, () => file));
        Assert.False(file.CanRead);
    }

    [Fact]
    public void A_frozen_state_is_written_without_a_save()
    {
        using var image = StateImage.Of(At(1), static stream => stream.WriteByte(7), Fail, spillTo: null);
        using var written = new MemoryStream();
        image.WriteTo(written);
        Assert.Equal(7, Assert.Single(written.ToArray()));
    }

    [Fact]
    public void A_prefix_is_read_before_the_rest_and_both_are_copied()
    {
        using var copy = new MemoryStream();
        using var stream = new PrefixedStream(new byte[] { 1, 2, 3 }, new MemoryStream([4, 5])) { Copy = copy };
        byte[] read = new byte[6];
        Assert.Equal((1, 2, 2, -1), (stream.ReadByte(), stream.Read(read, 1, 5), stream.Read(read, 3, 3), stream.ReadByte()));
        Assert.Equal(("000203040500", "0102030405"), (Convert.ToHexString(read), Convert.ToHexString(copy.ToArray())));
    }

    private static void SaveLarge(Stream destination)
    {
        destination.Position = InMemory;
        destination.WriteByte(1);
    }

    private static void Fail(Stream destination)
    {
        SaveLarge(destination);
        throw new IOException("The save fails.");
    }
}
