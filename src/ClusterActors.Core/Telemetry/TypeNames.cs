namespace ClusterActors.Core.Telemetry;

/// <summary>Names the user's types in metrics and messages.</summary>
internal static class TypeNames
{
    /// <summary>Returns a type's name without its namespace, and with its type arguments in angle brackets.</summary>
    public static string Of(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(Of))}>" : type.Name;
}
