using System.Text;

namespace ClusterActors.Rooms.Primitives;

/// <summary>Reads and writes small binary values.</summary>
internal static class Binary
{
    /// <exception cref="FormatException">The bytes end early or are malformed.</exception>
    public static T Read<T>(byte[] bytes, Func<BinaryReader, T> read)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes, writable: false), Encoding.UTF8);
            return read(reader);
        }
        catch (IOException failure)
        {
            throw new FormatException($"The value of {bytes.Length} bytes is incomplete.", failure);
        }
    }

    public static void WriteBlock(this BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }

    public static byte[] ReadBlock(this BinaryReader reader) => reader.Read7BitEncodedInt() is >= 0 and var length && length <= reader.Remaining()
        ? reader.ReadBytes(length)
        : throw new EndOfStreamException();

    public static void WriteUInt128(this BinaryWriter writer, UInt128 value)
    {
        writer.Write((ulong)(value >> 64));
        writer.Write((ulong)value);
    }

    public static UInt128 ReadUInt128(this BinaryReader reader) => new(reader.ReadUInt64(), reader.ReadUInt64());

    public static long Remaining(this BinaryReader reader) => reader.BaseStream.Length - reader.BaseStream.Position;
}
