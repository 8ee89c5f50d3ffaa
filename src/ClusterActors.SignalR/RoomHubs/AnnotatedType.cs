using System.Collections.ObjectModel;
using System.Reflection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>A type with the question marks of its C# declaration.</summary>
/// <remarks>
/// <see cref="NullabilityInfoContext"/> cannot tell the members of <c>Page&lt;string&gt;</c> from those of <c>Page&lt;string?&gt;</c>, so this
/// reads the compiler's attributes. They have a flag for each part of a type, in prefix order, except for structs that are not generic.
/// A reference type without annotations can be null.
/// </remarks>
/// <param name="Type">The type.</param>
/// <param name="IsNullable">Whether a value can be null.</param>
/// <param name="Arguments">The type arguments of <see cref="Underlying"/>, or the element type of an array.</param>
internal sealed record AnnotatedType(Type Type, bool IsNullable, AnnotatedType[] Arguments)
{
    private const byte Oblivious = 0;
    private const byte NotAnnotated = 1;
    private const byte Annotated = 2;

    /// <summary>The type without <see cref="Nullable{T}"/>.</summary>
    public Type Underlying { get; } = Nullable.GetUnderlyingType(Type) ?? Type;

    /// <summary>Returns a type that has no declaration. All of its reference types can be null, or none can.</summary>
    public static AnnotatedType Of(Type type, bool mayBeNull) => Read(type, type, [], () => mayBeNull ? Oblivious : NotAnnotated);

    /// <summary>Returns the type of a property or a field, or the return type of a method.</summary>
    /// <param name="member">The member.</param>
    /// <param name="owner">The type of the object that has the member, if it is known.</param>
    public static AnnotatedType Of(MemberInfo member, AnnotatedType? owner = null)
    {
        var declaring = member.DeclaringType!;
        var open = declaring.IsGenericType ? declaring.GetGenericTypeDefinition().GetMemberWithSameMetadataDefinitionAs(member) : member;
        var flags = FlagsIn((open as MethodInfo)?.ReturnParameter.CustomAttributes ?? open.CustomAttributes, "NullableAttribute") ?? DefaultFlagsOf(open);
        var arguments = (owner?.WithBases().FirstOrDefault(each => each.Underlying == declaring) ?? Of(declaring, mayBeNull: true)).Arguments;
        return Read(TypeOf(open), TypeOf(member), arguments, flags);
    }

    /// <summary>Returns the type of this collection's items, or of this dictionary's values.</summary>
    public AnnotatedType ItemOf(Type item) =>
        WithBases().SelectMany(each => Enumerable.Reverse(each.Arguments)).FirstOrDefault(argument => argument.Type == item) ?? Of(item, mayBeNull: true);

    /// <summary>Returns a type that is derived from this one. It has the same arguments if it is generic.</summary>
    public AnnotatedType As(Type derived) => derived.GenericTypeArguments.SequenceEqual(Underlying.GenericTypeArguments)
        ? new(derived, IsNullable: false, Arguments)
        : Of(derived, mayBeNull: true) with { IsNullable = false };

    public bool Equals(AnnotatedType? other) => Type == other?.Type && IsNullable == other.IsNullable && Arguments.SequenceEqual(other.Arguments);

    public override int GetHashCode() => Type.GetHashCode();

    private static AnnotatedType Read(Type open, Type closed, AnnotatedType[] arguments, byte[] flags)
    {
        var next = 0;

        // A single flag stands for all parts.
        return Read(open, closed, arguments, () => flags[Math.Min(next++, flags.Length - 1)]);
    }

    private static AnnotatedType Read(Type open, Type closed, AnnotatedType[] arguments, Func<byte> nextFlag)
    {
        if (Nullable.GetUnderlyingType(open) is { } inner)
            return new(closed, IsNullable: true, Read(inner, closed.GenericTypeArguments[0], arguments, nextFlag).Arguments);
        var flag = open is { IsValueType: true, IsGenericType: false, IsGenericParameter: false } ? NotAnnotated : nextFlag();
        if (open.IsGenericParameter)
        {
            var argument = arguments[open.GenericParameterPosition];
            return flag == Annotated && !closed.IsValueType ? argument with { IsNullable = true } : argument;
        }

        return new(
            closed,
            IsNullable: flag != NotAnnotated && !closed.IsValueType,
            [.. PartsOf(open).Zip(PartsOf(closed), (openPart, closedPart) => Read(openPart, closedPart, arguments, nextFlag))]);
    }

    private static Type[] PartsOf(Type type) => type.IsArray ? [type.GetElementType()!] : type.GetGenericArguments();

    private static Type TypeOf(MemberInfo member) => member switch
    {
        PropertyInfo property => property.PropertyType,
        FieldInfo field => field.FieldType,
        _ => ((MethodInfo)member).ReturnType,
    };

    private static byte[] DefaultFlagsOf(MemberInfo? member) =>
        member is null ? [Oblivious] : FlagsIn(member.CustomAttributes, "NullableContextAttribute") ?? DefaultFlagsOf(member.DeclaringType);

    // An assembly can have its own copies of these attributes.
    private static byte[]? FlagsIn(IEnumerable<CustomAttributeData> attributes, string name) =>
        attributes.FirstOrDefault(each => each.AttributeType.FullName == $"System.Runtime.CompilerServices.{name}")?.ConstructorArguments[0].Value switch
        {
            byte flag => [flag],
            ReadOnlyCollection<CustomAttributeTypedArgument> flags => [.. flags.Select(flag => (byte)flag.Value!)],
            _ => null,
        };

    /// <summary>Returns this type, and then each base class with the arguments that its derived class passes to it.</summary>
    private IEnumerable<AnnotatedType> WithBases()
    {
        var type = this;
        yield return type;
        while (type.Underlying.BaseType is { } parent)
        {
            var open = type.Underlying.IsGenericType ? type.Underlying.GetGenericTypeDefinition() : type.Underlying;
            yield return type = Read(open.BaseType!, parent, type.Arguments, FlagsIn(open.CustomAttributes, "NullableAttribute") ?? DefaultFlagsOf(open));
        }
    }
}
