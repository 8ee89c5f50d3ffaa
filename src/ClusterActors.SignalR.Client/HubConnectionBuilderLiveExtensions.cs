using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Connections.Client;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Client;

/// <summary>Extension methods that prepare a connection for the failure of its server.</summary>
public static class HubConnectionBuilderLiveExtensions
{
    // A connection makes one attempt at a time.
    private sealed class TimedConnectionFactory(IConnectionFactory inner, TimeSpan first) : IConnectionFactory
    {
        private const int MaxDoublings = 3;

        private int _timeouts;

        public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            var timeout = first * (1 << Math.Min(_timeouts, MaxDoublings));
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(timeout);

            // An AccessTokenProvider takes no token, so the attempt may not end when it is cancelled.
            var attempt = inner.ConnectAsync(endpoint, limit.Token).AsTask();
            try
            {
                var connection = await attempt.WaitAsync(limit.Token).ConfigureAwait(false);
                _timeouts = 0;
                return connection;
            }
            catch (Exception failure) when (limit.IsCancellationRequested)
            {
                _ = DiscardAsync(attempt);
                cancellationToken.ThrowIfCancellationRequested();
                _timeouts++;
                throw new TimeoutException($"The server has not accepted the connection within {timeout.TotalSeconds} s.", failure);
            }
        }

        private static async Task DiscardAsync(Task<ConnectionContext> attempt)
        {
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
                await (await attempt.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
    }

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Limits each attempt to connect, and the wait for a close to one second, so that the client does not wait at a frozen server.</summary>
    /// <remarks>The limit doubles after each timeout, up to three times, so that a slow network connects too.</remarks>
    /// <param name="builder">The result of <c>WithUrl</c>.</param>
    /// <param name="timeout">The limit of the first attempt. The default is 5 seconds.</param>
    /// <exception cref="InvalidOperationException"><c>WithUrl</c> has not been called.</exception>
    public static IHubConnectionBuilder WithConnectTimeout(this IHubConnectionBuilder builder, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var first = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(first, TimeSpan.Zero, nameof(timeout));
        var original = builder.Services.LastOrDefault(service => service.ServiceType == typeof(IConnectionFactory))?.ImplementationType
            ?? throw new InvalidOperationException("Call WithConnectTimeout once, after WithUrl.");
        builder.Services.Configure<HttpConnectionOptions>(options => options.CloseTimeout = CloseTimeout);
        builder.Services.AddSingleton<IConnectionFactory>(services =>
            new TimedConnectionFactory((IConnectionFactory)ActivatorUtilities.CreateInstance(services, original), first));
        return builder;
    }
}
