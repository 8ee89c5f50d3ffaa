using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Applications;

/// <summary>Makes this instance use the Data Protection keys that an import has added, so that it accepts the logins of the old fleet.</summary>
internal sealed class KeyRingRefresher(IServiceProvider services, EntryProgram program) : IHostedService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Registers the service. Only the cache of the key ring gets a wrapped key manager, because applications cast theirs.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddHostedService<KeyRingRefresher>().TryAddSingleton<ExpiringKeyManager>();
        if (ClassOf<IKeyRingProvider>() is { } rings && rings.Assembly == typeof(IKeyRingProvider).Assembly)
        {
            services.Replace(ServiceDescriptor.Singleton(
                provider => (IKeyRingProvider)ActivatorUtilities.CreateInstance(provider, rings, provider.GetRequiredService<ExpiringKeyManager>())));
        }

        // Applications also inject the class itself.
        if (ClassOf<IKeyManager>() == typeof(XmlKeyManager))
        {
            services.TryAddSingleton<XmlKeyManager>();
            services.Replace(ServiceDescriptor.Singleton<IKeyManager>(provider => provider.GetRequiredService<XmlKeyManager>()));
        }

        Type? ClassOf<TService>() => services.LastOrDefault(service => service.ServiceType == typeof(TService) && !service.IsKeyedService)?.ImplementationType;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (!program.IsTool)
            StoreCaches.Of(NodeRegistration.NodeOf(services).System).Add("the Data Protection keys", RefreshAsync);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static bool Has(IKeyRing ring, IKey key)
    {
        try
        {
            return ring.GetAuthenticatedEncryptorByKeyId(key.KeyId, out var isRevoked) is not null && (isRevoked || !key.IsRevoked);
        }
        catch (Exception)
        {
            // The ring has the key and cannot decrypt it, for example because its certificate was retired. Data Protection logs that.
            return true;
        }
    }

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        var manager = services.GetRequiredService<ExpiringKeyManager>();
        var rings = services.GetRequiredService<IKeyRingProvider>();
        var stored = manager.GetAllKeys();
        if (IsCurrent())
            return;
        manager.ExpireCache();

        // Data Protection reads the keys in the background, and answers from the old ring meanwhile.
        for (var started = TimeProvider.System.GetTimestamp(); !IsCurrent();)
        {
            if (TimeProvider.System.GetElapsedTime(started) > Timeout)
                throw new TimeoutException($"Data Protection has not loaded them within {Timeout.TotalSeconds:0} s; its log has the reason");
            await Task.Delay(PollInterval, TimeProvider.System, cancellation).ConfigureAwait(false);
        }

        bool IsCurrent() => rings.GetCurrentKeyRing() is var ring && stored.All(key => Has(ring, key));
    }
}
