namespace ClusterActors.FleetTests.Deployment;

/// <summary>Runs <c>helm</c> with an empty environment, so that it can reach neither a cluster nor the files of the user.</summary>
/// <param name="home">Its home directory.</param>
/// <param name="kubeConfig">The file that names its cluster.</param>
internal sealed class Helm(string home, string kubeConfig)
{
    public const string Image = "--set=image.repository=registry.example.com/shop";

    public static string Chart { get; } = Path.Combine(Repository.Root, "deploy", "helm", "clusteractors");

    /// <summary>Upgrades the release <c>chat</c> in the namespace <c>shop</c>.</summary>
    public async Task UpgradeAsync(params string[] arguments)
    {
        var output = await ExpectAsync(0, "STATUS: deployed", ["upgrade", "chat", Chart, "--namespace=shop", Image, .. arguments]);
        Assert.False(output.Contains("would violate", StringComparison.Ordinal) || output.Contains("unknown field", StringComparison.Ordinal), output);
    }

    /// <summary>Asserts that an upgrade fails with an error.</summary>
    public Task RefusesUpgradeAsync(string error, params string[] arguments) => ExpectAsync(1, error, ["upgrade", "chat", Chart, "--namespace=shop", Image, .. arguments]);

    public async Task<string> ExpectAsync(int code, string text, params string[] arguments)
    {
        var (actual, output) = await Tools.RunAsync(
            "env", home, ["-i", $"PATH={Environment.GetEnvironmentVariable("PATH")}", $"HOME={home}", $"KUBECONFIG={kubeConfig}", "helm", .. arguments]);
        Assert.True(actual == code && output.Contains(text, StringComparison.Ordinal), output);
        return output;
    }
}
