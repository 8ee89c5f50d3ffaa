namespace ClusterActors.Rooms.Classes;

/// <summary>Chooses the advice for two registered types that have the same name.</summary>
internal static class NameClash
{
    /// <summary>Returns <paramref name="usual"/>, unless both are closed types of one generic type, which cannot be renamed separately.</summary>
    public static string Remedy(Type first, Type second, string usual) =>
        first != second && first.IsGenericType && second.IsGenericType && first.GetGenericTypeDefinition() == second.GetGenericTypeDefinition()
            ? "A generic type has the same name for all its type arguments, so declare a separate type for each."
            : usual;
}
