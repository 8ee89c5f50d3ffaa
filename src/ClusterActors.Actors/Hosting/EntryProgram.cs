using System.Reflection;

namespace ClusterActors.Actors.Hosting;

/// <summary>The program that runs the application's code.</summary>
/// <param name="Name">The name of its assembly.</param>
internal sealed record EntryProgram(string? Name)
{
    public static EntryProgram Current { get; } = new(Assembly.GetEntryAssembly()?.GetName().Name);

    /// <summary>Whether it only inspects the application, as the generators of OpenAPI documents and <c>dotnet ef</c> do.</summary>
    public bool IsTool => Name is "GetDocument.Insider" or "dotnet-swagger" or "dotnet-nswag" or "NSwag.AspNetCore.Launcher" or "ef" or "efbundle";

    /// <summary>The error for code that needs the node in a tool.</summary>
    public InvalidOperationException NoNode() => new(
        $"ClusterActors starts no node in the tool {Name}, so rooms and the fleet store are not available. "
        + $"Skip this call if Assembly.GetEntryAssembly()?.GetName().Name is \"{Name}\".");
}
