using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public sealed class ReloadPlanSpecs : IDisposable
{
    private const string Provider = "tokens={ keys = \"https://id.example/keys\", issuer = id, audience = shop }";

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Reloadable_settings_are_applied_and_the_others_are_listed_as_needing_a_restart()
    {
        var read = Load("worker.maxClientCount=5", "worker.threads=3", "akka.loglevel=debug", "akka.log-dead-letters=7");

        var plan = ReloadPlan.Of(Load("links.maxCount=50"), read);

        Assert.Equal(["links.maxCount: 50 -> 10000", "worker.maxClientCount: 10000 -> 5", "akka.loglevel: INFO -> DEBUG"], plan.Applied.Select(change => change.ToString()));
        Assert.Equal(["worker.threads: 0 -> 3", "akka.log-dead-letters: (not set) -> (new value)"], plan.NeedRestart.Select(change => change.ToString()));
        Assert.Equal((10000, 5, 0), (plan.Next.Settings.Links.MaxCount, plan.Next.Settings.Worker.MaxClientCount, plan.Next.Settings.Worker.Threads));
        var again = ReloadPlan.Of(plan.Next, read);
        Assert.Empty(again.Applied);
        Assert.Equal<object>(plan.NeedRestart, again.NeedRestart);
    }

    [Fact]
    public void A_reload_never_turns_authentication_off()
    {
        var plan = ReloadPlan.Of(Load(Provider, Secret("secretFile", "the secret of the fleet")), Load("security.insecure=on"));

        Assert.Empty(plan.Applied);
        Assert.Equal(
            ["security.insecure", "security.secretFile", "tokens.audience", "tokens.issuer", "tokens.keys"], plan.NeedRestart.Select(change => change.Key));
        Assert.True(plan.Next.Settings.Security.AsksForProof);
        Assert.NotEmpty(plan.Next.Settings.Tokens.Keys);
    }

    [Fact]
    public void Settings_that_an_application_has_set_in_code_stay()
    {
        var loaded = Load();
        var inUse = loaded with { Settings = loaded.Settings with { Tokens = Load(Provider).Settings.Tokens } };

        var plan = ReloadPlan.Of(inUse, Load("worker.limits.messagesPerSecond=9"));

        Assert.Equal(9, plan.Next.Settings.Worker.Limits.MessagesPerSecond);
        Assert.Same(inUse.Settings.Tokens, plan.Next.Settings.Tokens);
    }

    [Fact]
    public void A_second_secret_can_be_configured_without_a_restart()
    {
        var own = Secret("secretFile", "the secret of the fleet");

        var plan = ReloadPlan.Of(Load(own), Load(own, Secret("secondSecretFile", "the next secret of the fleet")));

        Assert.Equal("security.secondSecretFile", Assert.Single(plan.Applied).Key);
        Assert.Equal(2, plan.Next.Settings.Security.Accepted(SecretKind.Fleet).Length);
    }

    [Theory]
    [InlineData("an unknown secret of the fleet", "akka.loglevel=INFO", "would cut this node off")]
    [InlineData("the secret of the fleet", "akka.loglevel=LOUD", "akka.loglevel = LOUD: expected DEBUG")]
    public void An_error_prevents_every_change(string secret, string level, string error)
    {
        var inUse = Load(Secret("secretFile", "the secret of the fleet"));

        var plan = ReloadPlan.Of(inUse, Load(Secret("secretFile", secret), level, "worker.maxClientCount=5"));

        Assert.Contains(error, Assert.Single(plan.Errors), StringComparison.Ordinal);
        Assert.Same(inUse, plan.Next);
    }

    [Fact]
    public void A_second_secret_needs_a_first_one() => Assert.Contains(
        "viewerSecretFile is not set",
        Assert.Single(Loading.Errors(() => Load(Secret("secondViewerSecretFile", "the secret of the viewers")))).Problem,
        StringComparison.Ordinal);

    [Fact]
    public void The_configuration_of_a_host_is_read_again_and_a_malformed_file_is_an_error()
    {
        var file = _files.Write("appsettings.json", """{ "ClusterActors": { "worker": { "maxClientCount": 5 } } }""");
        var source = ConfigurationLoader.Load(new ConfigurationBuilder().AddJsonFile(file).Build()).Settings.Source!;

        _files.Write("appsettings.json", """{ "ClusterActors": { "worker": { "maxClientCount": 6 } } }""");
        Assert.Equal(6, source.Load().Settings.Worker.MaxClientCount);
        _files.Write("appsettings.json", """{ "ClusterActors": { "wor""");
        Assert.Throws<InvalidDataException>(source.Load);
    }

    private static LoadedConfiguration Load(params string[] sets) => Loading.File(null, [], sets);

    private string Secret(string key, string content) => $"security.{key}=\"{_files.Write(key, content).Replace('\\', '/')}\"";
}
