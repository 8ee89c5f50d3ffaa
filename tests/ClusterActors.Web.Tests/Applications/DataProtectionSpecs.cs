using System.Security.Cryptography;
using System.Xml.Linq;
using ClusterActors.Actors.Hosting;
using ClusterActors.Web.Applications;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterActors.Web.Tests.Applications;

public sealed class DataProtectionSpecs
{
    /// <summary>Lets another instance act between this one's read and its first write.</summary>
    private sealed class Overtaken(IXmlRepository inner, Action other) : IXmlRepository
    {
        public IReadOnlyCollection<XElement> GetAllElements() => inner.GetAllElements();

        public void StoreElement(XElement element, string friendlyName)
        {
            other();
            inner.StoreElement(element, friendlyName);
        }
    }

    [Fact]
    public async Task Two_instances_that_both_find_no_key_use_the_same_one()
    {
        await using var app = await new WebApp(services => services.AddClusterActors()).StartAsync();
        await using var first = Instance(RepositoryIn(app));
        await using var second = Instance(new Overtaken(RepositoryIn(app), () => ProtectorOf(first).Protect("first")));

        var cookie = ProtectorOf(second).Protect("second");

        Assert.Single(RepositoryIn(app).GetAllElements());
        Assert.Equal("second", ProtectorOf(first).Unprotect(cookie));
    }

    [Fact]
    public async Task The_key_manager_is_that_of_the_framework()
    {
        await using var app = await new WebApp(Add).StartAsync();

        Assert.Same(app.Get<XmlKeyManager>(), app.Get<IKeyManager>());
    }

    [Fact]
    public async Task Keys_and_revocations_that_an_operator_adds_are_all_stored()
    {
        await using var app = await new WebApp(Add).StartAsync();
        var (keys, now) = (app.Get<IKeyManager>(), DateTimeOffset.UtcNow);

        keys.RevokeKey(Assert.Single(keys.GetAllKeys()).KeyId);
        keys.CreateNewKey(now, now.AddDays(30));
        keys.CreateNewKey(now, now.AddDays(60));

        Assert.Equal([true, false, false], keys.GetAllKeys().OrderByDescending(key => key.IsRevoked).Select(key => key.IsRevoked));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_instance_without_its_fleet_is_unhealthy_and_creates_no_key_until_the_others_start()
    {
        var settings = WebApp.Fleet(3);
        await using var first = await new WebApp(Add, settings: [.. settings[0], "fleetStore:timeout=2s"]).StartAsync();
        Assert.Contains("placement", (await first.HealthAsync(entry => entry.Status == HealthStatus.Unhealthy)).Description, StringComparison.Ordinal);
        Assert.IsType<FleetStoreException>(Assert.Throws<CryptographicException>(() => ProtectorOf(first.App.Services).Protect("early")).GetBaseException());

        await using var second = new WebApp(Add, settings: settings[1]);
        await using var third = new WebApp(Add, settings: settings[2]);
        await Task.WhenAll(Task.Run(second.StartAsync), Task.Run(third.StartAsync));
        WebApp[] all = [first, second, third];
        await Task.WhenAll(all.Select(app => app.HealthAsync(entry => entry.Status == HealthStatus.Healthy)));

        foreach (var cookie in all.Select(app => ProtectorOf(app.App.Services).Protect("ann")))
            Assert.All(all, app => Assert.Equal("ann", ProtectorOf(app.App.Services).Unprotect(cookie)));
        Assert.Single(first.Get<IKeyManager>().GetAllKeys());
        await Task.WhenAll(all.Select(app => app.App.StopAsync())).WaitAsync(TestSupport.Eventually.Limit);
    }

    private static void Add(IServiceCollection services)
    {
        services.AddHealthChecks().AddClusterActors();
        services.AddDataProtection().SetApplicationName("shop").PersistKeysToClusterActors();
    }

    private static FleetKeyRepository RepositoryIn(WebApp app) => new(app.Get<IFleetStore>().WithReservedKeys(), NullLogger<FleetKeyRepository>.Instance);

    [Theory]
    [InlineData("GetDocument.Insider", false)]
    [InlineData("Shop", true)]
    public async Task Errors_of_the_key_ring_are_logged_except_in_a_tool(string program, bool isLogged)
    {
        var services = new ServiceCollection().AddSingleton(new EntryProgram(program)).AddLogging(logs => logs.AddConsole());
        await using var provider = services.AddDataProtection().PersistKeysToClusterActors().Services.BuildServiceProvider();

        var log = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Microsoft.AspNetCore.DataProtection.KeyManagement.KeyRingProvider");

        Assert.Equal(isLogged, log.IsEnabled(LogLevel.Error));
    }

    private static ServiceProvider Instance(IXmlRepository repository) =>
        new ServiceCollection().AddDataProtection().AddKeyManagementOptions(options => options.XmlRepository = repository).Services.BuildServiceProvider();

    private static IDataProtector ProtectorOf(IServiceProvider services) => services.GetDataProtector("test");
}
