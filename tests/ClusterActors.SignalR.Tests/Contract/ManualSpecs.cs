using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Contract;

/// <summary>Keeps the manual's two lists of where the product meets its host complete.</summary>
public sealed class ManualSpecs
{
    [Fact]
    public void The_table_of_differences_has_exactly_those_that_the_contract_allows()
    {
        var section = Read("hubs.md").Split("## Differences from plain ASP.NET Core")[1].Split("\n#")[0];

        var rows = section.Split('\n').Where(line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(2).Select(line => line.Split('|')[1].Trim());

        Assert.Equal(rows, Difference.Intended.Select(difference => difference.Row).Distinct());
    }

    [Fact]
    public void The_page_for_contributors_names_each_service_of_the_framework_that_the_product_registers()
    {
        var services = WebFleet.CreateBuilder().Services;
        services.AddSignalR();
        services.AddHealthChecks();
        services.AddDataProtection();
        var plain = services.ToHashSet();

        // The product calls AddSignalR again, which repeats a few registrations.
        var repeated = services.AddSignalR().Services.Except(plain).Select(service => service.ServiceType).ToHashSet();

        services.AddRoom<TillRoom>().AddSignalR().AddClusterActors().WithoutStickySessions();
        services.AddClusterActorsDistributedCache().AddHealthChecks().AddClusterActors();
        services.AddDataProtection().PersistKeysToClusterActors();

        var page = Read("HOSTING.md");
        var entered = services.Except(plain).Select(service => service.ServiceType).Except(repeated)
            .Select(type => type.GenericTypeArguments is [var options] ? options : type)
            .Where(type => type.Namespace!.Split('.')[0] is "Microsoft" or "System")
            .Select(type => type.Name.Split('`')[0]).Distinct().ToList();
        Assert.Contains("HubLifetimeManager", entered);
        Assert.Equal("", string.Join(", ", entered.Where(name => !page.Contains($"`{name}", StringComparison.Ordinal))));
    }

    private static string Read(string page) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, page));
}
