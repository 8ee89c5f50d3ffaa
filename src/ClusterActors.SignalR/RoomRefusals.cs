using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR;

/// <summary>Passes a room's refusal that has left a hub and all of the application's filters to the hub's client.</summary>
/// <remarks>
/// SignalR logs every exception of a hub as an error, and calls it unexpected in its reply. So this filter returns the refusal as the
/// method's result, and <see cref="RoomProtocol"/> writes that result as an error. A refused stream ends as if it were complete,
/// and the protocol adds the error to its completion. On a connection without that protocol, a refusal becomes a <see cref="HubException"/>.
/// </remarks>
internal sealed class RoomRefusals : IHubFilter
{
    /// <summary>A result that stands for an error.</summary>
    public sealed record Refusal(string Text);

    /// <summary>Returns the message to write instead of the completion of a refused call or stream; otherwise null.</summary>
    public static CompletionMessage? ErrorFor(HubMessage message) => message switch
    {
        CompletionMessage { Result: Refusal refusal, InvocationId: { } id } => CompletionMessage.WithError(id, refusal.Text),
        CompletionMessage { HasResult: false, Error: null, InvocationId: { } id }
            when RefusableStream.Current is { Refusal: { } refusal } stream && stream.InvocationId == id =>
            CompletionMessage.WithError(id, CommandReplies.StreamRefusal(refusal)),
        CompletionMessage { Error: { } error, InvocationId: { } id }
            when RefusableStream.Current is { FailureCode: { } code } stream && stream.InvocationId == id =>
            CompletionMessage.WithError(id, $"{error} ({code})"),

        // Clients take these words of SignalR for a proof, but an authorization policy can have called a room.
        CompletionMessage { Error: { } error, InvocationId: { } id }
            when error.StartsWith("Failed to invoke '", StringComparison.Ordinal) && CommandScope.Current is { MayHaveEffects: true } =>
            CompletionMessage.WithError(id, CommandReplies.Refusal(error, code: null, isProven: false)),
        CompletionMessage { Error: { } error, InvocationId: { } id }
            when CommandScope.Current is { HasFailedWithoutEffect: true, MayHaveEffects: false } calls && calls.InvocationId == id =>
            CompletionMessage.WithError(id, CommandReplies.WithProof(error)),
        _ => null,
    };

    /// <summary>Begins to count the calls of a command when it is parsed, because policies and the hub's constructor run before any filter.</summary>
    public static void OnParsed(HubMessage message)
    {
        if (message is InvocationMessage invocation && CommandKeyOf(invocation.Arguments) is not null)
            CommandScope.Enter(invocation.InvocationId);
        else
            CommandScope.Leave();
    }

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        invocationContext.Hub is RoomHub { HasOutcomes: true } ? next(invocationContext)
        : ObservedStream.WrapperOf(invocationContext.HubMethod) is { } wrap ? StreamAsync(wrap, invocationContext, next)
        : CommandKeyOf(invocationContext.HubMethodArguments) is { } key ? CommandAsync(key, invocationContext, next)
        : CallAsync(invocationContext, next);

    private static async ValueTask<object?> CallAsync(HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        try
        {
            return await next(call).ConfigureAwait(false);
        }
        catch (Exception failure) when (ClientRefusal.Of(failure) is { } refusal)
        {
            return RoomProtocol.IsInUse ? new Refusal(ClientRefusal.TextOf(refusal)) : throw new HubException(ClientRefusal.TextOf(refusal), failure);
        }
    }

    private static async ValueTask<object?> CommandAsync(string key, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var calls = CommandScope.Current ?? CommandScope.Enter();
        try
        {
            CommandUsers.Check(key, CommandUsers.UserOf(call.Context), RoomProtocol.AnnouncedUser);
            return await next(call).ConfigureAwait(false);
        }
        catch (Exception failure) when ((ClientRefusal.Of(failure) ?? CommandReplies.FinalRefusalOf(failure)) is { } refusal)
        {
            return RoomProtocol.IsInUse
                ? new Refusal(CommandReplies.Refusal(refusal.Message, refusal.Code, calls.ProvesNoEffect(refusal)))
                : throw CommandReplies.WithoutProof(ClientRefusal.TextOf(refusal), failure);
        }
        catch (Exception failure) when (CommandReplies.IsWorthRepeating(RewordedFailure.CauseOf(call, failure)))
        {
            calls.HasFailedWithoutEffect = failure is RoomException cause && calls.ProvesNoEffect(cause);
            throw new HubException(CommandReplies.NoResult, failure);
        }
        catch (RoomException failure)
        {
            calls.HasFailedWithoutEffect = calls.ProvesNoEffect(failure);
            throw;
        }
        catch (HubException refusal)
        {
            // Even without a call in this scope, the hub may have handed its call to a queue.
            throw CommandReplies.WithoutProof(refusal.Message, refusal, RewordedFailure.CauseOf(call, refusal)?.Code);
        }
    }

    private static async ValueTask<object?> StreamAsync(
        Func<ObservedStream, object?, object> wrap, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var stream = RefusableStream.Current;
        object? result = null;
        try
        {
            stream?.Open();
            result = await next(call).ConfigureAwait(false);

            // Neither the hub nor its filters have wrapped such a result, so it runs no code that could block.
            (result as IRoomStream)?.ResumeInline();
            return stream is null || result is null ? result : wrap(stream, result);
        }
        catch (Exception failure) when (ClientRefusal.OfStream(failure) is { } refusal)
        {
            if (stream is null)
                throw new HubException(ClientRefusal.TextOf(refusal), failure);
            stream.Refusal = refusal;
            return wrap(stream, null);
        }
        catch (RoomException failure)
        {
            stream?.NoteFailure(failure);
            throw;
        }
        finally
        {
            if (result is null)
                stream?.Close();
        }
    }

    // SignalR fills in services and tokens, which can follow the key.
    private static string? CommandKeyOf(IReadOnlyList<object?> arguments)
    {
        for (var index = arguments.Count - 1; index >= 0; index--)
        {
            if (arguments[index] is string key)
                return KeyHashes.IsCommand(key) ? key : null;
        }

        return null;
    }
}
