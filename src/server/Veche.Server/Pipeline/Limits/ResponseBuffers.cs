using System.Buffers;

namespace Veche.Server.Limits;

/// <summary>Buffers for encoded responses. Only a few large ones are pooled: the shared pool would keep dozens of each size for each processor.</summary>
internal static class ResponseBuffers
{
    public const int MaxPooledBytes = 2 << 20;

    /// <summary>The largest buffer that should come from the shared pool.</summary>
    public const int MaxSharedBytes = 128 << 10;

    private static readonly ArrayPool<byte> Large = ArrayPool<byte>.Create(MaxPooledBytes, maxArraysPerBucket: 3);

    public static byte[] Rent(int minBytes) => minBytes <= MaxPooledBytes ? PoolOf(minBytes).Rent(minBytes) : GC.AllocateUninitializedArray<byte>(minBytes);

    public static void Return(byte[] buffer)
    {
        if (buffer.Length is > 0 and <= MaxPooledBytes)
        {
            PoolOf(buffer.Length).Return(buffer);
        }
    }

    private static ArrayPool<byte> PoolOf(int bytes) => bytes <= MaxSharedBytes ? ArrayPool<byte>.Shared : Large;
}
