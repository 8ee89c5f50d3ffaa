using ClusterActors.Actors.Configuration;
using ClusterActors.Core;
using ClusterActors.Node.Run;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Run;

public class BannerSpecs
{
    [Theory]
    [InlineData("auto", true)]
    [InlineData("on", false)]
    public void The_suggested_status_command_names_the_secret_if_the_view_needs_it(string anonymousView, bool needsSecret)
    {
        using var files = new TemporaryFiles();
        var secret = files.Write("fleet.secret", "0123456789abcdef");
        var settings = ConfigurationLoader.Load(null, [$"security.secretFile={secret}", $"security.anonymousView={anonymousView}"]).Settings;

        var lines = Banner.Lines(settings, new OpenPorts(9292, [9090]), dashboard: null, Banner.ProgramName);

        var status = Assert.Single(lines, line => line.Contains("clusteractors status", StringComparison.Ordinal));
        Assert.Equal(needsSecret, status.Contains(secret, StringComparison.Ordinal));
    }
}
