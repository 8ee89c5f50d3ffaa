using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Applications;

/// <summary>Connects rooms to the endpoints of an application, although this package does not depend on ASP.NET Core.</summary>
internal static class WebHost
{
    private static readonly bool IsAvailable =
        Type.GetType("Microsoft.AspNetCore.Diagnostics.IExceptionHandler, Microsoft.AspNetCore.Diagnostics", throwOnError: false) is not null;

    /// <summary>Has refusals become problem responses. It has no effect in a program without ASP.NET Core, or when it is called again.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (IsAvailable)
            AddProblems(services);
    }

    // Compiling this method loads the assemblies of ASP.NET Core.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AddProblems(IServiceCollection services) => RoomProblems.AddTo(services);
}
