using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.PostgreSql.Admission;
using ClusterActors.TestSupport;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class SecondApplicationSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>, IDisposable
{
    private readonly DirectoryInfo _secrets = Directory.CreateTempSubdirectory("clusteractors-");
    private string _schema = "";

    public void Dispose() => _secrets.Delete(recursive: true);

    [SkippableFact]
    public async Task An_instance_with_another_secret_or_none_is_refused_until_the_running_ones_have_stopped()
    {
        _schema = await server.CreateSchemaAsync();
        await using (var shop = await StartAsync("shop-1", $"security.secretFile={Secret("shop")}"))
        {
            await AssertRefusedAsync($"security.secretFile={Secret("blog")}");
            await AssertRefusedAsync();

            var rows = (string?)await ExecuteAsync(_schema, "SELECT string_agg(node, '|') FROM clusteractors_nodes");
            Assert.Matches("^shop-1, accepts [0-9a-f]{24}:[0-9a-f]{16}$", rows);
        }

        await using var blog = await StartAsync("blog-1", $"security.secretFile={Secret("blog")}");
    }

    [SkippableFact]
    public async Task An_instance_that_has_only_the_next_secret_joins_once_the_running_one_has_reloaded_it()
    {
        _schema = await server.CreateSchemaAsync();
        var next = Path.Combine(_secrets.FullName, "next");
        await using var first = await StartAsync("shop-1", $"security.secretFile={Secret("old")}", $"security.secondSecretFile=\"{next}\"");

        Secret("next");
        await HoldsAsync(_schema, "count(*) = 1 FROM clusteractors_nodes WHERE node ~ 'accepts [^ ]+ [^ ]+$'");

        await using var second = await StartAsync("shop-2", $"security.secretFile=\"{next}\"");
    }

    [Fact]
    public void An_instance_that_is_adding_a_secret_is_recognized_with_the_secret_and_without_one()
    {
        var adding = MarksOf($"security.secretFile={Secret("new")}", "security.insecure=on");
        var secured = MarksOf($"security.secretFile={Secret("new")}");

        Assert.Contains(adding.Own, secured.Accepts);
        Assert.Contains(adding.Own, MarksOf().Accepts);
        Assert.DoesNotContain(secured.Own, MarksOf().Accepts);

        // Each has a salt of its own.
        Assert.Empty(adding.Own.Intersect(secured.Own));

        static SecretMarks MarksOf(params string[] settings)
        {
            var marks = new SecretMarks(() => ConfigurationLoader.Load(null, settings).Settings.Security);
            marks.Refresh();
            return marks;
        }
    }

    private async Task AssertRefusedAsync(params string[] settings)
    {
        var refusal = await Assert.ThrowsAsync<StartupException>(() => StartAsync("blog-1", settings));
        Assert.Contains("its instance shop-1 is running", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("postgreSql.schema", refusal.Message, StringComparison.Ordinal);
    }

    private string Secret(string name)
    {
        var path = Path.Combine(_secrets.FullName, name);
        File.WriteAllText(path, $"the secret with the name {name}");
        return $"\"{path}\"";
    }

    /// <summary>Starts an instance, and waits until it is ready.</summary>
    private async Task<DatabaseNode> StartAsync(string name, params string[] settings)
    {
        var node = await DatabaseNode.StartAsync(_schema, ["clustersSwitch=1", "clustersRole=3", "clustersPort=0", "akkaPort=0", $"node={name}", .. settings]);
        try
        {
            await node.Context.Startup.Ready.WaitAsync(Eventually.Limit);
            await Eventually.HoldsAsync(() => node.NotReadyReason is null, $"{name} is ready");
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }
}
