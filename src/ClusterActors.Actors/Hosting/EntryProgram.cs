using System.Reflection;

namespace ClusterActors.Actors.Hosting;

/// <summary>The program that runs the application's code.</summary>
/// <param name="Name">The name of its assembly.</param>
internal sealed record EntryProgram(string? Name)
{
    /// <summary>The argument with which an application only writes the types of <c>MapRoomHub</c>.</summary>
    public const string RoomTypesArgument = "--room-types";

    public static EntryProgram Current { get; } = new(Assembly.GetEntryAssembly()?.GetName().Name)
    {
        RoomTypesFile = RoomTypesFileIn(Environment.GetCommandLineArgs()),
    };

    /// <summary>The value of <see cref="RoomTypesArgument"/>. It is empty if the argument has none, and null without the argument.</summary>
    public string? RoomTypesFile { get; init; }

    /// <summary>Whether it only inspects the application, as the generators of OpenAPI documents and <c>dotnet ef</c> do.</summary>
    public bool IsTool => RoomTypesFile is not null
        || Name is "GetDocument.Insider" or "dotnet-swagger" or "dotnet-nswag" or "NSwag.AspNetCore.Launcher" or "ef" or "efbundle";

    /// <summary>The error for code that needs the node in a tool.</summary>
    public InvalidOperationException NoNode() => new(RoomTypesFile is not null
        ? $"ClusterActors starts no node with {RoomTypesArgument}, so rooms and the fleet store are not available. "
            + "Make this call after a MapRoomHub that has the typesFile."
        : $"ClusterActors starts no node in the tool {Name}, so rooms and the fleet store are not available. "
            + $"Skip this call if Assembly.GetEntryAssembly()?.GetName().Name is \"{Name}\".");

    /// <summary>Finds the <see cref="RoomTypesFile"/> in a command line. Like a setting, it can follow a space or an equals sign.</summary>
    public static string? RoomTypesFileIn(string[] arguments) => arguments.SkipWhile(each => each.Split('=')[0] != RoomTypesArgument).ToArray() switch
    {
        [] => null,
        [RoomTypesArgument, [not '-', ..] file, ..] when !file.Contains('=') => file,
        [RoomTypesArgument, ..] => "",
        [var withFile, ..] => withFile[(RoomTypesArgument.Length + 1)..],
    };
}
