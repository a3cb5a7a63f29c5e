namespace Veche.Store.Tests;

/// <summary>Bytes in memory that say how many of them each read has taken.</summary>
internal sealed class ObservedStream(byte[] bytes, Action<int> read) : MemoryStream(bytes)
{
    /// <summary>A derived <see cref="MemoryStream"/> reads spans through this too.</summary>
    public override int Read(byte[] buffer, int offset, int count)
    {
        int length = base.Read(buffer, offset, count);
        read(length);
        return length;
    }
}
