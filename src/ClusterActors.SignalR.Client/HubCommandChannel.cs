using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Carries the commands to an application's own hub over a <see cref="HubConnection"/>.</summary>
internal sealed class HubCommandChannel(HubConnection connection) : ICommandChannel
{
    private sealed record Commands(CommandQueue Queue, HubLane Lane);

    private static readonly ConditionalWeakTable<HubConnection, Commands> Queues = [];

    private readonly ConnectionMonitor _monitor = ConnectionMonitor.Of(connection);
    private readonly ConnectionUser _user = ConnectionUser.Of(connection);
    private readonly ArgumentCheck _arguments = new(connection);

    public bool IsConnected => connection.State == HubConnectionState.Connected;

    /// <summary>Runs a command in the one lane of its connection.</summary>
    public static Task<object?> RunAsync(HubConnection connection, string method, object?[] args, Type resultType, TimeSpan? timeout, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(connection);
        RoomWire.UseMethod(connection, method);
        var (queue, lane) = Queues.GetValue(connection, key => new(new(new HubCommandChannel(key), TimeProvider.System), new()));
        return queue.RunAsync(lane, method, args, resultType, timeout, cancel);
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
