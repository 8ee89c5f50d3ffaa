using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Types;

/// <summary>Runs the <see cref="IRoomView{TView}.View"/> of a room type.</summary>
/// <param name="room">The class of the room.</param>
/// <param name="type">The type of the view.</param>
internal sealed class ViewMethod(Type room, Type type)
{
    private readonly Func<Room, string?, PublishedJson, byte[]> _write = typeof(ViewMethod)
        .GetMethod(nameof(WriteAs), BindingFlags.NonPublic | BindingFlags.Static)!
        .MakeGenericMethod(type)
        .CreateDelegate<Func<Room, string?, PublishedJson, byte[]>>();

    public Type Type => type;

    /// <summary>Whether the method's code never mentions the viewer, so that one result serves all. Code that can still change does not count.</summary>
    public bool IgnoresViewer { get; } = !MetadataUpdater.IsSupported
        && room.GetInterfaceMap(typeof(IRoomView<>).MakeGenericType(type)).TargetMethods is [var method]
        && method.GetMethodBody()?.GetILAsByteArray() is { } code
        && !MayUseParameter(code);

    /// <summary>Returns a viewer's view as JSON. It throws what the room's code throws.</summary>
    public byte[] Write(Room room, string? viewer, PublishedJson json) => _write(room, viewer, json);

    private static byte[] WriteAs<TView>(Room room, string? viewer, PublishedJson json) => json.WriteView(((IRoomView<TView>)room).View(viewer));

    /// <summary>Reads the instructions of an instance method that has one parameter.</summary>
    private static bool MayUseParameter(ReadOnlySpan<byte> code)
    {
        var instructions = typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(each => each.Value);
        while (!code.IsEmpty)
        {
            if (!instructions.TryGetValue(code is [0xFE, var second, ..] ? (short)(0xFE00 | second) : code[0], out var instruction))
                return true;

            // A jump to another method passes all arguments on.
            if (instruction == OpCodes.Jmp || (instruction != OpCodes.Ldarg_0 && instruction.Name!.StartsWith("ldarg", StringComparison.Ordinal)))
                return true;
            code = code[instruction.Size..];
            code = code[OperandBytes(instruction.OperandType, code)..];
        }

        return false;
    }

    private static int OperandBytes(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 * (1 + BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };
}
