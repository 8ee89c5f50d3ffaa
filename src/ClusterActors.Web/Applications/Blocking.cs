namespace ClusterActors.Web.Applications;

/// <summary>Waits for the fleet store in the synchronous members of ASP.NET Core's interfaces. <c>fleetStore.timeout</c> limits each call.</summary>
internal static class Blocking
{
    public static void Wait(Task task) => task.GetAwaiter().GetResult();

    public static T Wait<T>(Task<T> task) => task.GetAwaiter().GetResult();
}
