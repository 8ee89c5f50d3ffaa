using ClusterActors.Core;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Node.Run;

/// <summary>The text that a node prints when it is ready: its addresses, and commands to try.</summary>
internal static class Banner
{
    /// <summary>The name of the program in help and hints.</summary>
    public const string ProgramName = "clusteractors";

    /// <summary>Returns the banner's lines. <paramref name="command"/> starts this program in a shell.</summary>
    public static IEnumerable<string> Lines(NodeSettings settings, OpenPorts ports, Uri? dashboard, string command)
    {
        yield return "";
        yield return $"ClusterActors node {settings.Node}: {Role(settings)}";
        var view = settings.Security.AnonymousView ? ", action=9 shows the fleet" : "";
        foreach (var port in ports.BusinessPorts)
            yield return settings.RunsWorker
                ? $"  clients    {At(settings, port)}   {Url(settings, port)}   (handler {settings.Worker.Handler})"
                : $"  clients    {At(settings, port)}   {Url(settings, port)}   (action=0 requests a worker{view})";
        if (ports.ClusterPort is { } cluster)
            yield return $"  cluster    {At(settings, cluster)}   (workers and operators)";
        if (dashboard is not null)
            yield return $"  dashboard  {dashboard}";
        yield return "";
        foreach (var line in Next(settings, ports, command))
            yield return line;
    }

    /// <summary>Returns the command that starts this program, so that the banner's lines can be pasted into a shell.</summary>
    public static string OwnCommand()
    {
        var entry = Path.ChangeExtension(Environment.ProcessPath ?? "", null);
        if (IsOnPath(Environment.ProcessPath ?? "", Environment.GetEnvironmentVariable("PATH") ?? ""))
            return ProgramName;
        var own = Environment.GetCommandLineArgs()[0];
        return entry.EndsWith("dotnet", StringComparison.OrdinalIgnoreCase)
            ? $"dotnet {Quoted(Shortest(own))}"
            : Quoted(Shortest(ToolLinkOrSelf(Environment.ProcessPath ?? own)));
    }

    /// <summary>Returns the option with which a command may view this node's fleet, after a space; empty if it needs none.</summary>
    public static string SecretOption(NodeSettings settings) =>
        !settings.Security.AnonymousView && (settings.Security.OperatorSecret ?? settings.Security.Secret)?.FilePath is { } file
            ? $" --secret-file {Quoted(file)}"
            : "";

    /// <summary>Whether <see cref="ProgramName"/> in a search path is a program, or a link to it such as the installed tool.</summary>
    internal static bool IsOnPath(string program, string searchPath)
    {
        var name = OperatingSystem.IsWindows() ? $"{ProgramName}.exe" : ProgramName;
        var found = searchPath.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => new FileInfo(Path.Combine(folder, name)))
            .FirstOrDefault(file => file.Exists);
        return found is not null && (found.LinkTarget is { } target ? Path.GetFullPath(target, found.DirectoryName!) : found.FullName) == program;
    }

    /// <summary>Returns the link that <c>dotnet tool install</c> has made to a program deep in its store, or else the program.</summary>
    internal static string ToolLinkOrSelf(string program) =>
        program.LastIndexOf("/.store/", StringComparison.Ordinal) is > 0 and var store && IsOnPath(program, program[..store])
            ? Path.Combine(program[..store], ProgramName)
            : program;

    private static IEnumerable<string> Next(NodeSettings settings, OpenPorts ports, string command)
    {
        if (settings.RunsManager && ports.ClusterPort is { } cluster)
        {
            var manager = cluster == 9292 ? "" : $" --manager 127.0.0.1:{cluster}";
            yield return "Try next, in another terminal:";
            yield return $"  {command} status{manager}{SecretOption(settings)}      show the fleet (--watch refreshes it)";
            yield return $"  {command} allocate{manager}{SecretOption(settings)}    show which worker a client is sent to (--explain shows why)";
            yield return $"  {command} try{manager}{SecretOption(settings)}         connect as a client and send a message";
        }
        else if (settings is { ClustersSwitch: true, PostgreSql.IsOn: true })
        {
            yield return $"This node reports to the managers that it finds in {settings.PostgreSql}.";
        }
        else if (settings.ClustersSwitch)
        {
            yield return "This node reports to " + string.Join(" and ", settings.ClustersServer) + ". To see it in the fleet, run:";
            yield return $"  {command} status --manager {settings.ClustersServer[0]}{SecretOption(settings)}";
        }
        else
        {
            yield return "This node is not part of a fleet (clustersSwitch 0). Try a WebSocket client:";
            yield return $"  npx wscat -c {Url(settings, ports.BusinessPorts.FirstOrDefault())}";
        }

        yield return "Press Ctrl-C to shut down gracefully.";
        yield return "";
    }

    private static string Role(NodeSettings settings) => settings switch
    {
        { ClustersSwitch: false } => "a standalone server",
        { ClustersRole: NodeRole.Worker } => "a worker",
        { ClustersRole: NodeRole.Manager } => "a manager",
        _ => "a manager and worker",
    };

    private static string Url(NodeSettings settings, int port) => PublicAddress.Of(settings)([port]) is [var url] ? url : $"ws://{At(settings, port)}/";

    private static string At(NodeSettings settings, int port) =>
        settings.Host.Contains(':', StringComparison.Ordinal) ? $"[{settings.Host}]:{port}" : $"{settings.Host}:{port}";

    /// <summary>Quotes a word for the shell, if it needs that.</summary>
    internal static string Quoted(string path) =>
        path.All(character => char.IsLetterOrDigit(character) || "/\\:._-+~".Contains(character, StringComparison.Ordinal)) ? path
        : OperatingSystem.IsWindows() ? $"\"{path}\""
        : $"'{path.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private static string Shortest(string path)
    {
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, path);
        var shorter = relative.Length < path.Length ? relative : path;
        return shorter.Contains(Path.DirectorySeparatorChar, StringComparison.Ordinal) ? shorter : $".{Path.DirectorySeparatorChar}{shorter}";
    }
}
