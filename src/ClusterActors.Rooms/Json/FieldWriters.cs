using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Reads the code of a class, because value objects often have private setters that only their constructors use.</summary>
internal static class FieldWriters
{
    private const BindingFlags AllDeclared = RoomContracts.Declared | BindingFlags.Static;

    /// <summary>Whether any code but constructors and init accessors may write a field of a class.</summary>
    public static bool MayWriteLater(Type type, FieldInfo field)
    {
        try
        {
            List<MethodInfo> methods = [];
            for (var owner = type; owner is not null; owner = owner.BaseType)
                methods.AddRange(MethodsIn(owner).Where(method => !IsInitAccessor(method)));
            return !field.IsInitOnly && (field is { IsPrivate: false, IsFamily: false } || methods.Exists(method => Writes(method) && MayRunLater(method)));

            bool Writes(MethodInfo method) => Uses(method, field, OpCodes.Stfld, OpCodes.Ldflda);

            bool MayRunLater(MethodInfo writer) => writer is not ({ IsSpecialName: true, IsVirtual: false } and ({ IsPrivate: true } or { IsFamily: true }))
                || methods.Exists(method => Uses(method, writer, OpCodes.Call, OpCodes.Callvirt));
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The code can refer to an assembly that is not deployed.
            return true;
        }
    }

    // Lambdas and asynchronous methods are in nested classes.
    private static IEnumerable<MethodInfo> MethodsIn(Type type) => type.GetMethods(AllDeclared).Concat(type.GetNestedTypes(AllDeclared).SelectMany(MethodsIn));

    private static bool IsInitAccessor(MethodInfo method) =>
        method.ReturnParameter.GetRequiredCustomModifiers().Any(modifier => modifier.Name == "IsExternalInit");

    // An operand can look like such an instruction. That errs on the safe side.
    private static bool Uses(MethodInfo method, MemberInfo member, OpCode first, OpCode second)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        return Enumerable.Range(0, Math.Max(code.Length - sizeof(int), 0)).Any(index => (code[index] == first.Value || code[index] == second.Value)
            && Resolve(method, BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(index + 1)))?.HasSameMetadataDefinitionAs(member) == true);
    }

    private static MemberInfo? Resolve(MethodInfo method, int token)
    {
        try
        {
            return method.Module.ResolveMember(token, method.DeclaringType!.GetGenericArguments(), method.GetGenericArguments());
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
