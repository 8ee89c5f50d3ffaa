using System.Runtime.InteropServices;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>What the tests share that run the program as root, as it is deployed. They take minutes, so they are opt-in.</summary>
internal static class DeploymentTests
{
    /// <summary>The tests run if this variable is 1.</summary>
    public const string Variable = "CLUSTERACTORS_DEPLOYMENT";

    /// <summary>The directory with the program <c>dotnet</c> and its runtimes.</summary>
    public static string DotnetRoot { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    /// <summary>Skips the test unless it was asked for and can run.</summary>
    public static void Require(params string[] programs)
    {
        Requires.Linux("namespaces");
        Skip.IfNot(Environment.GetEnvironmentVariable(Variable) == "1", $"runs only with {Variable}=1");
        Skip.IfNot(Environment.IsPrivilegedProcess, "needs root");
        Skip.IfNot(programs.All(Tools.Has), $"needs {string.Join(", ", programs)}");
    }

    /// <summary>Runs shell commands that must succeed, and returns their output.</summary>
    public static async Task<string> ShellAsync(string script, params string[] arguments)
    {
        var (code, output) = await Tools.RunAsync("sh", "/", ["-ec", script, "sh", .. arguments]);
        Assert.True(code == 0, $"{script} {string.Join(' ', arguments)}\n{output}");
        return output;
    }
}
