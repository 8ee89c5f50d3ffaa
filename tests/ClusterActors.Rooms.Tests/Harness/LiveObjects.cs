using System.Reflection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Counts the objects that some roots keep alive. Unlike the size of the heap, that does not depend on other tests.</summary>
internal static class LiveObjects
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // Objects of these types lead to what the whole process shares.
    private static readonly string[] Shared =
    [
        "System.Diagnostics.", "System.Reflection.", "System.RuntimeType", "System.Text.Json.", "System.Threading.Thread",
        "System.Threading.TimerQueue", "System.Threading.ExecutionContext", "Newtonsoft.", "Xunit.",
    ];

    public static Dictionary<Type, int> ByType(params object[] roots)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Stack<object?> open = new(roots);
        while (open.TryPop(out var next))
        {
            if (next is null || next.GetType().IsPrimitive || IsShared(next.GetType()) || !seen.Add(next))
                continue;
            foreach (var referenced in ReferencesOf(next))
                open.Push(referenced);
        }

        return seen.Where(each => each is not ValueType).CountBy(each => each.GetType()).ToDictionary();
    }

    private static bool IsShared(Type type) => Array.Exists(Shared, prefix => type.FullName!.StartsWith(prefix, StringComparison.Ordinal));

    private static IEnumerable<object?> ReferencesOf(object value) => value is Array array
        ? array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>()
        : FieldsOf(value.GetType()).Select(field => field.GetValue(value));

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));
}
