using System.Reflection;

namespace ClusterActors.Rooms.Classes;

/// <summary>Finds ASP.NET Core's authorization attributes on a room. They would protect nothing, because a room knows no claims.</summary>
internal static class AuthorizeAttributes
{
    private const BindingFlags Methods = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    /// <exception cref="ArgumentException">The class, one of its methods or one of its calls has such an attribute.</exception>
    public static void Forbid(Type room, IEnumerable<Type> calls)
    {
        MemberInfo[] members = [room, .. room.GetMethods(Methods), .. calls];
        if (Array.Find(members, member => member.GetCustomAttributes(inherit: true).Any(IsRule)) is not { } found)
            return;
        var place = found is MethodInfo method
            ? $"its method {method.Name}({string.Join(", ", method.GetParameters().Select(parameter => parameter.ParameterType.Name))})"
            : found == room ? "its class" : $"its call {found.Name}";
        throw new ArgumentException(
            $"The room {room.FullName} has [Authorize] or a similar attribute on {place}, where it would protect nothing. Remove it, and pass a "
            + "policy to the room's offer in MapRoomHub, as in Call<T>(policy: \"name\"). Or put it on your hub or endpoint, or implement IRoomAccess.");
    }

    // This project does not reference ASP.NET Core.
    private static bool IsRule(object attribute) => attribute.GetType().GetInterfaces().Any(contract =>
        contract is { Namespace: "Microsoft.AspNetCore.Authorization", Name: "IAuthorizeData" or "IAuthorizationRequirementData" });
}
