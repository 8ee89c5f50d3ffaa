using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Extension methods that invoke a hub method so that it takes effect once, through any reconnect.</summary>
public static class HubConnectionCommandExtensions
{
    /// <summary>Invokes a hub method with a key as its last argument, and repeats it with that key until it has a result.</summary>
    /// <remarks>
    /// It waits for the connection. The commands of a connection are sent in order, and repeated in order. If the connection's user changes
    /// meanwhile, the command ends with the code <c>user-changed</c>.
    /// <para>
    /// It gives up early after four attempts on which the hub throws or closes the connection. <c>MaximumParallelInvocationsPerClient</c>
    /// above 1 can reorder commands. A guest who is named by the connection id is another user after each reconnect. Commands that
    /// are given before the server has named the user can pass to the next connection's user.
    /// </para>
    /// </remarks>
    /// <param name="connection">The connection.</param>
    /// <param name="method">A hub method that passes its last argument to <c>CallOnceAsync</c>.</param>
    /// <param name="args">Its other arguments. Do not change them before the command has ended.</param>
    /// <param name="timeout">When to give up, at most 12 hours. The default is 2 minutes. Keep it below half of <c>RoomOptions.KeyLifetime</c>.</param>
    /// <param name="cancel">Stops waiting and repeating. The command may still take effect.</param>
    /// <exception cref="CommandException">The command is refused, an argument cannot be serialized, or the outcome is unknown.</exception>
    /// <exception cref="CommandCanceledException">The token was canceled.</exception>
    public static async Task<TResult> CommandAsync<TResult>(
        this HubConnection connection, string method, object?[] args, TimeSpan? timeout = null, CancellationToken cancel = default) =>
        (TResult)(await HubCommandChannel.RunAsync(connection, method, args, typeof(TResult), timeout, cancel).ConfigureAwait(false))!;

    /// <inheritdoc cref="CommandAsync{TResult}"/>
    public static Task CommandAsync(
        this HubConnection connection, string method, object?[] args, TimeSpan? timeout = null, CancellationToken cancel = default) =>
        HubCommandChannel.RunAsync(connection, method, args, typeof(object), timeout, cancel);
}
