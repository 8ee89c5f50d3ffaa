using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Watching;

/// <summary>One operation of a <see cref="RoomChange"/>.</summary>
/// <param name="Name">Its <c>op</c>.</param>
/// <param name="Path">A JSON Pointer.</param>
/// <param name="Value">The new value; the default for a removal.</param>
internal readonly record struct PatchOperation(string Name, string Path, JsonSlice Value = default)
{
    // The names and the punctuation.
    private const int Overhead = 28;

    /// <summary>For an <c>append</c>, the bytes at the start of the value's JSON that the reader has.</summary>
    public int Known { get; init; }

    /// <summary>For an <c>add</c> to an object, the member that follows the new one.</summary>
    public string? Before { get; init; }

    /// <summary>For a <c>splice</c>, which has no <see cref="Value"/>.</summary>
    public TextSplice? Splice { get; init; }

    /// <summary>Its approximate size as JSON.</summary>
    public int Bytes => Overhead + Name.Length + Path.Length + (Before?.Length ?? 0) + (Splice is null ? Rest.Length : Overhead + Splice.Text.Length);

    private ReadOnlySpan<byte> Rest => Value.Bytes[Known..];

    public void WriteTo(Stream output)
    {
        WriteText(output, """{"op":"""u8, Name);
        WriteText(output, ""","path":"""u8, Path);
        if (Before is not null)
            WriteText(output, ""","before":"""u8, Before);
        if (Splice is var (at, remove, text))
        {
            output.Write(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $",\"at\":{at},\"remove\":{remove}")));
            WriteText(output, ""","value":"""u8, text);
        }
        else if (!Rest.IsEmpty)
        {
            output.Write(""","value":"""u8);
            if (Known > 0)
                output.WriteByte((byte)'"');
            output.Write(Rest);
        }

        output.WriteByte((byte)'}');
    }

    private static void WriteText(Stream output, ReadOnlySpan<byte> prefix, string text)
    {
        output.Write(prefix);
        output.WriteByte((byte)'"');
        output.Write(JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes);
        output.WriteByte((byte)'"');
    }
}

/// <summary>Collects the operations of a patch, and can take the last ones back.</summary>
internal sealed class JsonPatch
{
    private readonly List<PatchOperation> _operations = [];

    public int Count => _operations.Count;

    /// <summary>Its approximate size as JSON.</summary>
    public long Bytes { get; private set; }

    public void Add(PatchOperation operation)
    {
        _operations.Add(operation);
        Bytes += operation.Bytes;
    }

    /// <summary>Returns all but the first operations.</summary>
    public List<PatchOperation> CopyAfter(int count) => _operations[count..];

    /// <summary>Keeps only the first operations.</summary>
    public void Truncate(int count)
    {
        for (var index = count; index < Count; index++)
            Bytes -= _operations[index].Bytes;
        _operations.RemoveRange(count, Count - count);
    }

    public byte[] ToJson()
    {
        using var scratch = BinaryScratch.Rent();
        var output = scratch.Writer.BaseStream;
        output.WriteByte((byte)'[');
        for (var index = 0; index < Count; index++)
        {
            if (index > 0)
                output.WriteByte((byte)',');
            _operations[index].WriteTo(output);
        }

        output.WriteByte((byte)']');
        return scratch.Written.ToArray();
    }
}
