using System.Buffers;

namespace Veche.Server.Limits;

/// <summary>Buffers for encoded responses. Large ones are not pooled: the shared pool would keep one of each size for each thread.</summary>
internal static class ResponseBuffers
{
    public const int MaxPooledBytes = 2 << 20;

    public static byte[] Rent(int minBytes) => minBytes <= MaxPooledBytes ? ArrayPool<byte>.Shared.Rent(minBytes) : GC.AllocateUninitializedArray<byte>(minBytes);

    public static void Return(byte[] buffer)
    {
        if (buffer.Length is > 0 and <= MaxPooledBytes)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
