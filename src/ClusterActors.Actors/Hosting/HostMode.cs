using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>What kind of host runs the node. It decides when the node starts and stops, and where its settings come from.</summary>
/// <remarks>It is decided once for a container. Only this file recognizes a host by the names of its types and assemblies.</remarks>
internal closed record HostMode
{
    // By name, because this project does not reference ASP.NET Core.
    private const string WebServer = "Microsoft.AspNetCore.Hosting.Server.IServer";
    private const string TestHost = "Microsoft.AspNetCore.TestHost";

    // With UseKestrel, a WebApplicationFactory need not load TestHost.
    private const string TestFactory = "Microsoft.AspNetCore.Mvc.Testing";

    private HostMode()
    {
    }

    /// <summary>A tool inspects the application. The node never starts.</summary>
    public sealed record Tool(EntryProgram Program) : HostMode;

    /// <summary>The host has added a node with its own handler. That node starts and stops in its turn among the hosted services.</summary>
    public sealed record WithHandler : HostMode;

    /// <summary>
    /// The host has an <see cref="ApplicationNode"/>, which starts before all hosted services, or earlier at its first use, and stops after them.
    /// </summary>
    /// <param name="IsInTest">Whether WebApplicationFactory or TestServer may start many hosts of the application in parallel.</param>
    public closed record Application(bool IsInTest) : HostMode;

    /// <summary>An application with a web server, through which it gets its clients.</summary>
    public sealed record WebApplication(bool IsInTest) : Application(IsInTest);

    /// <summary>An application without a web server. Its hub messages are all for other instances, and it may exit after any of them.</summary>
    public sealed record Job(bool IsInTest) : Application(IsInTest);

    /// <summary>Decides the mode of a host.</summary>
    /// <param name="program">The program that runs the host.</param>
    /// <param name="services">All its registrations.</param>
    /// <param name="hasHandler">Whether it has added a node with a handler.</param>
    public static HostMode Of(EntryProgram program, IServiceCollection services, bool hasHandler)
    {
        if (program.IsTool)
            return new Tool(program);
        if (hasHandler)
            return new WithHandler();
        var isInTest = AppDomain.CurrentDomain.GetAssemblies().Any(assembly => assembly.GetName().Name is TestHost or TestFactory);
        return services.Any(service => service.ServiceType.FullName == WebServer) ? new WebApplication(isInTest) : new Job(isInTest);
    }
}
