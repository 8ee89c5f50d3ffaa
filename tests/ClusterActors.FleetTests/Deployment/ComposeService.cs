using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>A node of a Compose file in <c>docker</c>.</summary>
/// <param name="Name">The service.</param>
/// <param name="Variables">Its environment, each as <c>NAME=value</c>.</param>
/// <param name="Text">Its lines in the file.</param>
internal sealed record ComposeService(string Name, string[] Variables, string Text)
{
    /// <summary>The value of each variable that the user must set.</summary>
    public const string Password = "hunter2";

    /// <summary>Reads the nodes, with one for each replica. It understands only as much YAML as those files use.</summary>
    public static ComposeService[] NodesOf(string file)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "docker", file));
        text = Regex.Replace(text, @"\$\{\w+:([-?])(.*?)\}", use => use.Groups[1].Value == "-" ? use.Groups[2].Value : Password);
        var services = Block(text, "services");
        return
        [
            .. from name in Regex.Matches(services, @"(?m)^  ([\w-]+):").Select(key => key.Groups[1].Value)
               where name != "postgres"
               let service = Block(services, name)
               let environment = Block(service, "environment").Replace("<<: *fleet", Block(text, "x-fleet"), StringComparison.Ordinal)
               let variables = Regex.Matches(environment, """(?m)^ +(\w+): "?(.*?)"?( #.*)?$""").Select(line => line.Result("$1=$2"))
               from replica in Enumerable.Range(0, int.TryParse(Regex.Match(service, @"(?<=replicas: )\d+").Value, out var count) ? count : 1)
               select new ComposeService(name, [.. variables], service),
        ];
    }

    /// <summary>Returns the lines that are indented under a key.</summary>
    private static string Block(string text, string key) => Regex.Match(text, $@"(?m)^( *){key}:.*\n((\1 .*\n|\n)*)").Groups[2].Value;
}
