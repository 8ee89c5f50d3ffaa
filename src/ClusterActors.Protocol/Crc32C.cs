using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ClusterActors.Protocol;

/// <summary>CRC-32C (Castagnoli, RFC 3720 section 12.1), hardware-accelerated where possible.</summary>
internal static class Crc32C
{
    /// <summary>Returns the checksum of two concatenated spans.</summary>
    public static uint Of(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default) => ~Add(Add(uint.MaxValue, first), second);

    /// <summary>Returns the checksum of a log record or mark, without bytes 4-7, which hold the checksum itself.</summary>
    public static uint OfItem(ReadOnlySpan<byte> item) => Of(item[..4], item[8..]);

    // Large records make few calls, so tiered compilation would keep this loop in slow code for gigabytes.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var one in bytes)
            crc = BitOperations.Crc32C(crc, one);
        return crc;
    }
}
