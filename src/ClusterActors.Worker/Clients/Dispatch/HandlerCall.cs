using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Makes one call into the handler for a client. Every call starts with a clean execution context and without a service
/// scope, leaves neither behind, and returns its exception instead of throwing it.
/// </summary>
internal static class HandlerCall
{
    /// <summary>Calls <see cref="IBusinessHandler.OnMessage"/>.</summary>
    public static Exception? Message(IBusinessHandler handler, ClientHandle client, HandlerScope scope, in ClientMessage message)
    {
        Exception? thrown = null;
        client.BeginCall();
        try
        {
            handler.OnMessage(client, message);
        }
        catch (Exception failure)
        {
            thrown = failure;
        }

        End(client, scope);
        return thrown;
    }

    /// <summary>Calls another synchronous method of the handler.</summary>
    public static Exception? Event(IBusinessHandler handler, ClientHandle client, HandlerScope scope, Action<IBusinessHandler, IClient> call)
    {
        Exception? thrown = null;
        client.BeginCall();
        try
        {
            call(handler, client);
        }
        catch (Exception failure)
        {
            thrown = failure;
        }

        End(client, scope);
        return thrown;
    }

    /// <summary>Starts an asynchronous call.</summary>
    /// <returns>Null when the call has already succeeded. Otherwise a task that never faults and returns the call's exception.</returns>
    public static Task<Exception?>? Start(IAsyncBusinessHandler handler, ClientHandle client, HandlerScope scope, AsyncCall call)
    {
        ValueTask running;
        client.BeginCall();
        try
        {
            running = call.Message is { } message ? handler.OnMessageAsync(client, message, client.Cancellation)
                : call.IsLast ? handler.OnDisconnectedAsync(client)
                : handler.OnConnectedAsync(client, client.Cancellation);
            if (running.IsCompleted && !client.HasServices)
            {
                // A pooled ValueTask is returned to its pool only when its result is read.
                running.GetAwaiter().GetResult();
                call.Message?.End();
                End(client, scope);
                return null;
            }
        }
        catch (Exception failure)
        {
            running = ValueTask.FromException(failure);
        }

        call.Message?.Keep();
        var completion = FinishAsync(running, client, call.Message);
        scope.RestoreContext();
        return completion;
    }

    private static void End(ClientHandle client, HandlerScope scope)
    {
        if (client.EndCall() is { } services)
            _ = DisposeInBackgroundAsync(services, client);
        scope.RestoreContext();
    }

    private static async Task<Exception?> FinishAsync(ValueTask running, ClientHandle client, ReceivedMessage? message)
    {
        Exception? thrown = null;
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            thrown = failure;
        }

        message?.End();
        if (client.EndCall() is { } services)
            await DisposeAsync(services, client).ConfigureAwait(false);
        return thrown;
    }

    // A synchronous call cannot await a service that is disposed asynchronously, but shutdown still waits for it.
    private static async Task DisposeInBackgroundAsync(IAsyncDisposable services, ClientHandle client)
    {
        client.Context.Work.Begin();
        await DisposeAsync(services, client).ConfigureAwait(false);
        client.Context.Work.End();
    }

    private static async Task DisposeAsync(IAsyncDisposable services, ClientHandle client)
    {
        try
        {
            await services.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            client.Context.Failures.Disposal(failure, client.Id);
        }
    }
}

/// <summary>A call into an asynchronous handler that is yet to be made.</summary>
/// <param name="Message">The message; null for the first and the last call.</param>
/// <param name="IsLast">Whether it reports the end of the connection.</param>
internal readonly record struct AsyncCall(ReceivedMessage? Message, bool IsLast = false)
{
    /// <summary>The call of <see cref="IAsyncBusinessHandler.OnConnectedAsync"/>.</summary>
    public static AsyncCall Connected => default;

    /// <summary>The call of <see cref="IAsyncBusinessHandler.OnDisconnectedAsync"/>.</summary>
    public static AsyncCall Disconnected => new(null, IsLast: true);
}
