using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Keys;
using ClusterActors.SignalR.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.SignalR;

/// <summary>Passes a room's refusal that a hub does not catch to the hub's client.</summary>
/// <remarks>
/// SignalR logs every exception of a hub as an error, and calls it unexpected in its reply. So this filter returns the refusal as the
/// method's result, and <see cref="RoomProtocol"/> writes that result as an error. A refused stream ends as if it were complete,
/// and the protocol adds the error to its completion.
/// </remarks>
internal sealed class RoomRefusals : IHubFilter
{
    private sealed record Refusal(string Text);

    // Marks a connection that a room has refused in OnConnectedAsync. None of the hub's code runs for it any more.
    private static readonly object RefusedKey = new();

    /// <summary>Sets up refusals for hubs and endpoints. It has no effect on an application without rooms. Call it once, after <c>AddSignalR</c>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, RoomProblems>());
        HistoryJson.AddTo(services);
        if (services.Last(service => service.ServiceType == typeof(IHubProtocolResolver)).ImplementationType is not { } original)
            return;
        services.AddSingleton(provider =>
        {
            var resolver = (IHubProtocolResolver)ActivatorUtilities.CreateInstance(provider, original);
            return provider.GetServices<RoomClass>().Any() ? ActivatorUtilities.CreateInstance<RoomProtocol.Resolver>(provider, resolver) : resolver;
        });
        services.AddOptions<HubOptions>().Configure<IHubProtocolResolver>((options, resolver) =>
        {
            if (resolver is RoomProtocol.Resolver)
                options.AddFilter(new RoomRefusals());
        });
    }

    /// <summary>Returns the message to write instead of the completion of a refused call or stream; otherwise null.</summary>
    public static CompletionMessage? ErrorFor(HubMessage message) => message switch
    {
        CompletionMessage { Result: Refusal refusal, InvocationId: { } id } => CompletionMessage.WithError(id, refusal.Text),
        CompletionMessage { HasResult: false, Error: null, InvocationId: { } id }
            when RefusableStream.Current is { Refusal: { } refusal } stream && stream.InvocationId == id =>
            CompletionMessage.WithError(id, TextOf(refusal)),
        _ => null,
    };

    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        if (invocationContext.Context.Items.ContainsKey(RefusedKey))
            throw new HubException("The connection was refused.");
        var wrap = ObservedStream.WrapperOf(invocationContext.HubMethod);
        var stream = wrap is null ? null : RefusableStream.Current;
        var key = wrap is null ? CommandKeyOf(invocationContext) : null;
        if (key is not null && CommandUsers.IsForeign(key, invocationContext.Context.UserIdentifier))
            return new Refusal(CommandUsers.Changed);
        var command = key is null ? null : CommandScope.Enter();
        object? result = null;
        try
        {
            stream?.Open();
            result = await next(invocationContext).ConfigureAwait(false);
            return stream is null || result is null ? result : wrap!(stream, result);
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            if (wrap is null)
                return new Refusal(command is null ? TextOf(refusal) : CommandReplies.Refusal(refusal, command, key!));
            if (stream is null)
                throw new HubException(TextOf(refusal));
            stream.Refusal = refusal;
            return wrap(stream, null);
        }
        catch (ArgumentException failure) when (wrap is null && KeyText.ProblemOf(failure) is { } problem)
        {
            return new Refusal(
                command is null ? $"{problem} ({KeyText.InvalidCode})" : CommandReplies.Refusal(problem, KeyText.InvalidCode, command.MayHaveEffects));
        }
        catch (RoomException failure) when (command is not null && IsWorthRepeating(failure))
        {
            throw new HubException(CommandReplies.NoResult, failure);
        }
        catch (HubException refusal) when (command is { MayHaveEffects: true })
        {
            throw CommandReplies.AfterEffects(refusal);
        }
        finally
        {
            if (result is null)
                stream?.Close();
        }
    }

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        var features = context.Context.Features;
        var session = features.Get<IHubSession>() ?? features.Get<HubSession>();
        (session?.Connection?.Protocol as RoomProtocol)?.Context = context.Context;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            if (session is not { Connection: { } connection })
                throw new HubException(TextOf(refusal));
            context.Context.Items[RefusedKey] = true;
            await session.WriteAsync(connection, new CloseMessage(TextOf(refusal), allowReconnect: false), CancellationToken.None).ConfigureAwait(false);
            connection.Abort();
        }
    }

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        context.Context.Items.ContainsKey(RefusedKey) ? Task.CompletedTask : next(context, exception);

    // SignalR fills in services and tokens, which can follow the key.
    private static string? CommandKeyOf(HubInvocationContext invocation)
    {
        for (var index = invocation.HubMethodArguments.Count - 1; index >= 0; index--)
        {
            if (invocation.HubMethodArguments[index] is string key)
                return KeyHashes.IsCommand(key) ? key : null;
        }

        return null;
    }

    private static bool IsWorthRepeating(RoomException failure) =>
        failure is { Error: RoomError.Timeout or RoomError.Overloaded or RoomError.Unavailable }
            or { Error: RoomError.Failed, ExceptionType: "ClusterActors.Rooms.RoomException", MayHaveHappened: true };

    private static string TextOf(RoomException refusal) => refusal.Code is null ? refusal.Message : $"{refusal.Message} ({refusal.Code})";
}
