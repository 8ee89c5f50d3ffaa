using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ClusterActors.Rooms.Classes;

/// <summary>The method of a room class that handles one type of call.</summary>
/// <param name="Method">A public method named <c>Handle</c> or <c>HandleAsync</c>.</param>
/// <param name="Call">The type of the call.</param>
/// <param name="Reply">The type of the reply; <see langword="null"/> if there is none.</param>
internal sealed record RoomHandler(MethodInfo Method, Type Call, Type? Reply)
{
    /// <summary>Whether the method returns a task.</summary>
    public bool CanAwait => Method.ReturnType != (Reply ?? typeof(void));

    /// <summary>Whether the call is an <see cref="IRoomQuery{TReply}"/>.</summary>
    public bool IsQuery => Reply is not null && Call.IsAssignableTo(typeof(IRoomQuery<>).MakeGenericType(Reply));

    /// <summary>Finds the handlers of a class. The analyzer of the package follows the same rules.</summary>
    /// <exception cref="ArgumentException">A handler is <c>async void</c>.</exception>
    public static IEnumerable<RoomHandler> AllOf(Type room)
    {
        foreach (var handler in room.GetMethods(BindingFlags.Public | BindingFlags.Instance).Select(Of).OfType<RoomHandler>())
        {
            yield return handler.Method.ReturnType == typeof(void) && handler.Method.IsDefined(typeof(AsyncStateMachineAttribute))
                ? throw new ArgumentException(
                    $"The method of the room {room.FullName} that handles {handler.Call.Name} is async void, so it cannot be awaited. Return a Task.")
                : handler;
        }
    }

    /// <summary>Returns a function that runs the method for a room and a call.</summary>
    /// <typeparam name="TTask">The <see cref="ValueTask"/> or <see cref="ValueTask{TResult}"/> of the reply.</typeparam>
    public Func<Room, object, CancellationToken, TTask> Compile<TTask>()
    {
        var room = Expression.Parameter(typeof(Room));
        var call = Expression.Parameter(typeof(object));
        var cancel = Expression.Parameter(typeof(CancellationToken));
        Expression[] arguments = [Expression.Convert(call, Call), cancel];
        Expression body = Expression.Call(Expression.Convert(room, Method.DeclaringType!), Method, arguments[..Method.GetParameters().Length]);
        if (body.Type == typeof(void))
            body = Expression.Block(body, Expression.Default(typeof(TTask)));
        else if (body.Type != typeof(TTask))
            body = Expression.New(typeof(TTask).GetConstructor([body.Type])!, body);
        return Expression.Lambda<Func<Room, object, CancellationToken, TTask>>(body, room, call, cancel).Compile();
    }

    private static RoomHandler? Of(MethodInfo method)
    {
        if (method is not { Name: "Handle" or "HandleAsync", IsGenericMethod: false }
            || method.GetParameters() is not [{ ParameterType: { IsAbstract: false } call }, .. var rest]
            || rest.Length > 1
            || rest.Any(parameter => parameter.ParameterType != typeof(CancellationToken)))
        {
            return null;
        }

        var result = method.ReturnType;
        if (result == typeof(void) || result == typeof(Task) || result == typeof(ValueTask))
            return call.IsAssignableTo(typeof(IRoomCall)) ? new(method, call, null) : null;
        var reply = Is(result, typeof(Task<>)) || Is(result, typeof(ValueTask<>)) ? result.GenericTypeArguments[0] : result;
        return call.GetInterfaces().Any(type => Is(type, typeof(IRoomCall<>)) && type.GenericTypeArguments[0] == reply) ? new(method, call, reply) : null;
    }

    private static bool Is(Type type, Type open) => type.IsGenericType && type.GetGenericTypeDefinition() == open;
}
