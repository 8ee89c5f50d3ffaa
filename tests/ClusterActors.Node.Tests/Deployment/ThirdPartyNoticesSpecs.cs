using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterActors.Node.Tests.Deployment;

public sealed class ThirdPartyNoticesSpecs
{
    [Fact]
    public void The_notices_ship_with_the_program_and_list_every_package_that_it_contains()
    {
        var notices = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "THIRD-PARTY-NOTICES.txt"));
        var patterns = Regex.Matches(notices, @"\[([\w.*]+)\]").Select(name => $"^{Regex.Escape(name.Groups[1].Value).Replace(@"\*", ".*", StringComparison.Ordinal)}/").ToList();
        var packages = JsonElement.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "ClusterActors.Node.deps.json"))).GetProperty("libraries").EnumerateObject()
            .Where(library => library.Value.GetProperty("type").ValueEquals("package")).Select(library => library.Name).ToList();

        Assert.Contains(packages, package => package.StartsWith("RocksDB/", StringComparison.Ordinal));
        Assert.All(packages, package => Assert.Contains(patterns, pattern => Regex.IsMatch(package, pattern)));
    }
}
