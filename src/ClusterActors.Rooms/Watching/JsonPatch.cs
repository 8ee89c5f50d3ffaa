using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ClusterActors.Rooms.Watching;

/// <summary>One operation of a <see cref="RoomChange"/>.</summary>
/// <param name="Name">Its <c>op</c>.</param>
/// <param name="Path">A JSON Pointer.</param>
/// <param name="Value">The new value; the default for a removal.</param>
internal readonly record struct PatchOperation(string Name, string Path, JsonElement Value = default)
{
    // The names and the punctuation.
    private const int Overhead = 28;

    /// <summary>For an <c>append</c>, the bytes at the start of the value's JSON that the reader has.</summary>
    public int Known { get; init; }

    /// <summary>For an <c>add</c> to an object, the member that follows the new one. Clients of version 0.9 add it at the end.</summary>
    public string? Before { get; init; }

    /// <summary>Its approximate size as JSON.</summary>
    public int Bytes => Overhead + Name.Length + Path.Length + (Before?.Length ?? 0) + Rest.Length;

    private ReadOnlySpan<byte> Rest => Value.ValueKind == JsonValueKind.Undefined ? [] : JsonMarshal.GetRawUtf8Value(Value)[Known..];

    public void WriteTo(Utf8JsonWriter output)
    {
        output.WriteStartObject();
        output.WriteString("op"u8, Name);
        output.WriteString("path"u8, Path);
        if (Before is not null)
            output.WriteString("before"u8, Before);
        if (!Rest.IsEmpty)
        {
            output.WritePropertyName("value"u8);
            output.WriteRawValue(Known == 0 ? Rest : [(byte)'"', .. Rest], skipInputValidation: true);
        }

        output.WriteEndObject();
    }
}

/// <summary>Collects the operations of a patch, and can take the last ones back.</summary>
internal sealed class JsonPatch
{
    // A writer that runs short of room asks for 4 KB more.
    private const int SpareBytes = 256;

    private readonly List<PatchOperation> _operations = [];

    public int Count => _operations.Count;

    /// <summary>Its approximate size as JSON.</summary>
    public long Bytes { get; private set; }

    public void Add(PatchOperation operation)
    {
        _operations.Add(operation);
        Bytes += operation.Bytes;
    }

    /// <summary>Keeps only the first operations.</summary>
    public void Truncate(int count)
    {
        for (var index = count; index < Count; index++)
            Bytes -= _operations[index].Bytes;
        _operations.RemoveRange(count, Count - count);
    }

    public byte[] ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>((int)Bytes + SpareBytes);
        using var output = new Utf8JsonWriter(buffer);
        output.WriteStartArray();
        foreach (var operation in _operations)
            operation.WriteTo(output);
        output.WriteEndArray();
        output.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}
