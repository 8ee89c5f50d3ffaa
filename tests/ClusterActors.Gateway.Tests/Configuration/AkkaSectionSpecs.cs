using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public static class AkkaSectionSpecs
{
    [Theory]
    [InlineData("ClusterActors:akka:cluster:failure-detector:threshold")]
    [InlineData("CLUSTERACTORS:AKKA:Cluster:Failure-Detector:Threshold")]
    [InlineData("ClusterActors:Akka:cluster.failure-detector.threshold")]
    public static void An_application_passes_its_section_akka_to_Akka(string key) =>
        Assert.Equal(12, Load(key, "12").Akka.GetInt("akka.cluster.failure-detector.threshold"));

    [Fact]
    public static void A_list_stays_a_list() =>
        Assert.Equal(["blue"], Load("ClusterActors:akka:cluster:roles:0", "blue").Akka.GetStringList("akka.cluster.roles"));

    [Fact]
    public static void The_name_of_a_type_keeps_its_spelling() => Assert.Equal(
        ["Shop.Order, Shop"],
        Load("ClusterActors:akka:actor:serialization-bindings:Shop.Order, Shop", "json")
            .Akka.GetConfig("akka.actor.serialization-bindings").Root.GetObject().Items.Keys);

    [Fact]
    public static void A_single_value_in_place_of_the_section_is_refused_with_its_source() => Assert.StartsWith(
        "IConfiguration ClusterActors:akka: akka = on: it is a section",
        Assert.Throws<ConfigurationException>(() => Load("ClusterActors:akka", "on")).Message,
        StringComparison.OrdinalIgnoreCase);

    [Fact]
    public static void The_program_reads_the_section_from_its_environment()
    {
        var variables = new Dictionary<string, string> { ["ClusterActors__akka__loglevel"] = "DEBUG" };

        Assert.Equal("DEBUG", ConfigurationLoader.Load(null, [], _ => null, "web", variables).Akka.GetString("akka.loglevel"));
    }

    private static LoadedConfiguration Load(string key, string value) =>
        ApplicationSettings.Load(new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build(), new Dictionary<string, string>(), _ => "data");
}
