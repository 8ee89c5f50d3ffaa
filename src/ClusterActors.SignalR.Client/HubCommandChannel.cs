using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Carries commands over a <see cref="HubConnection"/>.</summary>
internal sealed class HubCommandChannel(HubConnection connection) : ICommandChannel
{
    private static readonly ConditionalWeakTable<HubConnection, CommandQueue> Queues = [];

    private readonly ConnectionMonitor _monitor = ConnectionMonitor.Of(connection);
    private readonly ConnectionUser _user = ConnectionUser.Of(connection);
    private readonly ArgumentCheck _arguments = new(connection);

    public bool IsConnected => connection.State == HubConnectionState.Connected;

    /// <summary>Returns the one queue of a connection.</summary>
    public static CommandQueue QueueOf(HubConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return Queues.GetValue(
            connection, key => new(new HubCommandChannel(key), RandomNumberGenerator.GetHexString(32, lowercase: true), TimeProvider.System));
    }

    public void ThrowIfDisposed() => _monitor.ThrowIfDisposed();

    public Task PauseAsync() => _monitor.PauseAsync(CancellationToken.None);

    public Task<string> GetUserTagAsync() => _user.GetTagAsync();

    public Task<Exception?> FindProblemAsync(object?[] args, CancellationToken cancel) => _arguments.FindProblemAsync(args, cancel);

    public async Task<object?> InvokeAsync(string method, Type resultType, object?[] args)
    {
        try
        {
            return await connection.InvokeCoreAsync(method, resultType, args).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (await _arguments.HaveCausedAsync(args, failure).ConfigureAwait(false))
                throw new UnserializableException(failure);
            throw;
        }
    }
}
