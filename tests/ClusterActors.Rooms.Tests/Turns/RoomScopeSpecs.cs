using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Turns;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A room gets the services that its container would give it.</summary>
public class RoomScopeSpecs
{
    private interface IStep<T>;

    private sealed class Open<T> : IStep<T>;

    private sealed class Closed : IStep<int>;

    private sealed class Shop(IEnumerable<IStep<int>> steps, [FromKeyedServices("key")] IStep<int> keyed, int limit = 3)
    {
        public override string ToString() => $"{string.Join(',', steps)} {keyed} {limit}";
    }

    /// <summary>A container that has a registration of its own, as Autofac can.</summary>
    private sealed class OtherContainer(IServiceProvider inner) : IServiceProvider, IServiceScopeFactory, IServiceScope
    {
        public IServiceProvider ServiceProvider => this;

        public object? GetService(Type serviceType) =>
            serviceType == typeof(IServiceScopeFactory) ? this : serviceType == typeof(IStep<int>) ? new Open<int>() : inner.GetService(serviceType);

        public IServiceScope CreateScope() => this;

        public void Dispose()
        {
        }
    }

    [Fact]
    public async Task Transient_services_are_those_of_the_container_and_in_its_order()
    {
        var services = new ServiceCollection();
        services.AddTransient<IStep<int>, Closed>().AddTransient(typeof(IStep<>), typeof(Open<>)).AddKeyedTransient<IStep<int>, Closed>("key");
        services.AddTransient<IEnumerable<IStep<long>>>(_ => []).AddTransient<Shop>();
        await using var root = services.AddSingleton(new ServiceCatalog(services)).BuildServiceProvider();
        await using var scope = new RoomScope(root);

        Assert.Equal($"{root.GetRequiredService<Shop>()}", $"{scope.GetRequiredService<Shop>()}");
        Assert.IsType<Closed>(scope.GetRequiredService<IStep<int>>());
        Assert.Empty(scope.GetServices<IStep<long>>());
        Assert.Null(scope.Scoped);
    }

    [Fact]
    public async Task Another_container_creates_its_services_itself()
    {
        var services = new ServiceCollection().AddTransient<IStep<int>, Closed>();
        await using var root = services.AddSingleton(new ServiceCatalog(services)).BuildServiceProvider();
        await using var scope = new RoomScope(new OtherContainer(root));

        Assert.IsType<Open<int>>(scope.GetRequiredService<IStep<int>>());
    }
}
