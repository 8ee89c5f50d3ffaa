using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A handler whose constructor takes a scoped service would share it among all clients.</summary>
public sealed class ScopedDependenciesSpecs
{
    public interface IRepository<T>;

    public sealed record Db;

    public sealed record Clock;

    public sealed record Repository<T>(Db Db) : IRepository<T>;

    public sealed record Cache(IRepository<int> Repository);

    public sealed record Direct(Clock Clock, Db Db);

    public sealed record Indirect(Cache Cache);

    public sealed record Many(IEnumerable<Db> All);

    public sealed record Keyed([FromKeyedServices("audit")] Clock Clock);

    public sealed record Harmless(Clock Clock, IServiceScopeFactory Scopes, IServiceProvider Provider, IMissing? Optional = null);

    public sealed class TwoConstructors
    {
        public TwoConstructors(Clock clock) => Uses = clock;

        public TwoConstructors(Db db, IMissing missing) => Uses = (db, missing);

        public object Uses { get; }
    }

    public sealed class Orders(IRepository<int> repository) : IBusinessHandler
    {
        public void OnMessage(IClient client, in ClientMessage message) => client.Send(repository.GetType().Name);
    }

    private const string Warning = "The handler depends on the scoped service Db (Orders -> IRepository<Int32> -> Db)";

    private static void Register(IServiceCollection services) => services
        .AddScoped<Db>()
        .AddSingleton<Clock>()
        .AddKeyedScoped<Clock>("audit")
        .AddTransient(typeof(IRepository<>), typeof(Repository<>));

    [Theory]
    [InlineData(typeof(Direct), "Direct Db")]
    [InlineData(typeof(Indirect), "Indirect Cache IRepository<Int32> Db")]
    [InlineData(typeof(Many), "Many Db")]
    [InlineData(typeof(Keyed), "Keyed Clock")]
    [InlineData(typeof(Harmless), "")]
    [InlineData(typeof(TwoConstructors), "")]
    public void Scoped_services_are_found_with_and_without_the_registrations(Type handler, string expected)
    {
        var services = new ServiceCollection().AddSingleton<Cache>();
        Register(services);
        using var without = services.BuildServiceProvider();
        using var with = services.AddSingleton(new ServiceCatalog(services)).BuildServiceProvider();

        Assert.Equal(expected, Find(with));
        Assert.Equal(expected, Find(without));

        string Find(IServiceProvider provider) => string.Join(' ', ScopedDependencies.Find(handler, provider).SelectMany(path => path).Select(TypeNames.Of));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_warns_about_a_scoped_dependency_and_still_starts(bool isInsideAddAkka)
    {
        await using var app = new TestApplication();
        Register(app.Services);
        if (isInsideAddAkka)
            app.Services.AddAkka("app", akka => akka.AddClusterActors<Orders>(ConfigurationLoader.Load(app.Configuration)));
        else
            app.Services.AddClusterActors<Orders>(app.Configuration);
        await app.StartAsync();

        await app.HasLoggedAsync($"Warning: {Warning}");
        Assert.Equal("Repository`1", await app.AskAsync("which"));
    }

    [Fact]
    public async Task A_host_that_validates_scopes_warns_and_fails_with_the_remedy()
    {
        await using var app = new TestApplication(validatesScopes: true);
        Register(app.Services);
        app.Services.AddClusterActors<Orders>(app.Configuration);

        var failure = await Assert.ThrowsAsync<StartupException>(app.StartAsync);

        await app.HasLoggedAsync(Warning);
        Assert.Contains("client.Services", failure.Message, StringComparison.Ordinal);
        Assert.Contains("IServiceScopeFactory", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Singleton", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_test_worker_warns_about_a_scoped_dependency()
    {
        await using var worker = await TestWorker.StartAsync<Orders>(Register);

        await Eventually.HoldsAsync(() => worker.Log.Any(line => line.Contains(Warning, StringComparison.Ordinal)), "the warning is logged");
    }

    [Fact]
    public async Task A_named_handler_with_a_parameterless_constructor_has_the_services_of_its_assembly()
    {
        await using var node = await TestNode.StartAsync(
            $"clustersSwitch = 0, worker.handler = \"{typeof(Worker.BusinessHandlersSpecs.Mine).AssemblyQualifiedName}\"");

        using var scope = NodeContext.Of(node.System).Scopes!.CreateScope();

        Assert.Equal("Hello Bo", scope.ServiceProvider.GetRequiredService<IGreetings>().For("Bo"));
    }
}
