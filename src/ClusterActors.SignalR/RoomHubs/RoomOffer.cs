using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Authorization;

namespace ClusterActors.RoomHubs;

/// <summary>Lists what a page can do with the rooms of one type. The room's <see cref="IRoomAccess"/> applies as well.</summary>
public sealed class RoomOffer
{
    private readonly RoomOffers _offers;
    private readonly OfferedRoom _room;

    internal RoomOffer(RoomOffers offers, OfferedRoom room) => (_offers, _room) = (offers, room);

    private PageJson Json => _offers.Json;

    /// <summary>Lets a page make a call, and set all of its members. The call takes effect once, however often the page retries it.</summary>
    /// <remarks>
    /// An <see cref="IRoomQuery{TReply}"/> is retried without a key, so it stores nothing. It needs <see cref="RoomAccess.Read"/> too.
    /// <para>
    /// A page must send each member that is neither nullable nor a constructor parameter with a default value. Unknown members, a null
    /// that the type does not allow, NaN, whole numbers from 2^53 and undefined values of enums are refused with the code <c>invalid-argument</c>.
    /// So is a value that breaks a validation attribute or an <c>IValidatableObject</c> of the input, the call or one of their parts.
    /// Asynchronous rules are awaited. Each retry is validated again, so a rule must not depend on what the call itself changes.
    /// </para>
    /// <para>
    /// A computed property and the type's own <c>$type</c> are skipped. A member with a private setter or with <c>[JsonIgnore]</c> for reading is refused.
    /// </para>
    /// </remarks>
    /// <typeparam name="TCall">The call. The page uses the name of this type, or the one in its <see cref="RoomCallAttribute"/>.</typeparam>
    /// <param name="policy">An authorization policy that the user must meet. Its resource is the <see cref="PageCaller"/>.</param>
    /// <exception cref="InvalidOperationException">The room does not handle the call, the call is offered already, or the policy is unknown.</exception>
    public RoomOffer Call<TCall>(string? policy = null)
        where TCall : notnull
    {
        Call((TCall call, PageCaller _) => call, policy);

        // A derived call can have a handler of its own.
        return Json.Input.Options.GetTypeInfo<TCall>().PolymorphismOptions is null
            ? this
            : throw Mistake($"the call {typeof(TCall).Name}", "Its [JsonDerivedType] would let a page make other calls. Offer each of those instead.");
    }

    /// <summary>Lets a page make a call that a function creates, so that the server sets some of its members.</summary>
    /// <typeparam name="TInput">What the page sends.</typeparam>
    /// <typeparam name="TCall">The call. The page uses the name of this type, or the one in its <see cref="RoomCallAttribute"/>.</typeparam>
    /// <param name="create">
    /// Creates the call. It must return the same call for a retry, so do not read a clock or a random number. To refuse the input, throw a
    /// <see cref="RoomException"/> with <see cref="RoomError.Refused"/>.
    /// </param>
    /// <param name="policy">An authorization policy that the user must meet. Its resource is the <see cref="PageCaller"/>.</param>
    /// <inheritdoc cref="Call{TCall}" path="/remarks|/exception"/>
    public RoomOffer Call<TInput, TCall>(Func<TInput, PageCaller, TCall> create, string? policy = null)
        where TInput : notnull
        where TCall : notnull
    {
        ArgumentNullException.ThrowIfNull(create);
        var subject = $"the call {typeof(TCall).Name}";
        var (name, handler) = _room.Class.Calls.FirstOrDefault(each => each.Value.Call == typeof(TCall));
        if (handler is null)
            throw Mistake(subject, "The room has no public method Handle that takes this call and returns its reply.");
        if (_room.Queries.ContainsKey(name))
            throw Mistake(subject, "Watch offers it as a call too. Remove the Call.");
        Check(subject, isOffered: _room.Calls.ContainsKey(name), policy);
        if ((UnreadableInputs.Describe(typeof(TInput), Json.Input.Options) ?? DescribeIgnoredRule(create.Method, typeof(TInput))) is { } problem)
            throw Mistake(subject, problem);

        var input = AnnotatedType.Of(typeof(TInput), mayBeNull: false);
        var send = handler.Reply is null ? SendAsync : typeof(RoomOffer).GetMethod(nameof(AskAsync), BindingFlags.NonPublic | BindingFlags.Instance)!
            .MakeGenericMethod(handler.Reply).CreateDelegate<Func<IRoomRef, object, string, Task<object?>>>(this);
        _room.Calls[name] = new OfferedCall(
            $"{_room.Name}.{name}",
            policy,
            input,
            handler.Reply is null ? null : ResultOf(handler.Method, handler.Reply),
            async (room, json, caller, key, cancellation) =>
                await send(room, await Json.Reader.ReadCallAsync(json, input, create, caller, cancellation).ConfigureAwait(false), key).ConfigureAwait(false));
        return this;
    }

    /// <summary>Lets a page watch the result of a query, for any input. The page can also call the query once.</summary>
    /// <remarks>
    /// The input is read and validated like that of <see cref="Call{TCall}"/>, and may have 4 KiB of JSON. The room's rules must allow both
    /// <see cref="RoomAccess.Read"/> and <see cref="RoomAccess.Call"/>. A connection watches at most 100 queries.
    /// </remarks>
    /// <typeparam name="TQuery">An <see cref="IRoomQuery{TReply}"/> whose handler does not return a task.</typeparam>
    /// <param name="policy">An authorization policy that the user must meet while the watch lasts. Its resource is the <see cref="PageCaller"/>.</param>
    /// <exception cref="InvalidOperationException">The room has no such handler, the query is offered already, or the policy is unknown.</exception>
    public RoomOffer Watch<TQuery>(string? policy = null)
        where TQuery : notnull
    {
        var subject = $"the query {typeof(TQuery).Name}";
        var (name, handler) = _room.Class.Calls.FirstOrDefault(each => each.Value.Call == typeof(TQuery));
        if (handler is not { IsQuery: true })
            throw Mistake(subject, "It must be an IRoomQuery<TReply>, and the room needs a public method Handle that takes it and returns TReply.");
        if (handler.CanAwait)
            throw Mistake(subject, "Only a synchronous query can be watched. Let its handler return the result instead of a task, or offer it with Call.");
        Check(subject, isOffered: _room.Queries.ContainsKey(name), policy);
        if (_room.Calls.ContainsKey(name))
            throw Mistake(subject, "Watch offers it as a call too. Remove the Call.");

        Call<TQuery>(policy);
        var open = typeof(RoomOffer).GetMethod(nameof(OpenerOf), BindingFlags.NonPublic | BindingFlags.Instance)!
            .MakeGenericMethod(typeof(TQuery), handler.Reply!).CreateDelegate<Func<AnnotatedType, OpenQuery>>(this);
        var call = _room.Calls[name];
        _room.Queries[name] = new OfferedQuery($"{_room.Name}.watch.{name}", policy, call.Input, call.Reply!, open(call.Input));
        return this;
    }

    /// <summary>Lets a page watch the room's <see cref="IRoomView{TView}"/>.</summary>
    /// <param name="policy">An authorization policy that the user must meet while the watch lasts. Its resource is the <see cref="PageCaller"/>.</param>
    /// <param name="shared">Whether all users get one view, which the room computes once, for an empty viewer. By default the viewer is the user.</param>
    /// <exception cref="InvalidOperationException">The room has no view, the view is offered already, or the policy is unknown.</exception>
    public RoomOffer View(string? policy = null, bool shared = false)
    {
        var view = _room.Class.View ?? throw Mistake("the view", "The room has none. Implement IRoomView<T> in it.");
        Check("the view", isOffered: _room.View is not null, policy);
        var method = typeof(IRoomView<>).MakeGenericType(view).GetMethod(nameof(IRoomView<>.View))!;
        _room.View = new OfferedView($"{_room.Name}.watch", policy, ResultOf(method, view), Viewer: shared ? "" : null);
        return this;
    }

    /// <summary>Lets a page follow the room's history, including the entries that are replaced or erased, and read older entries.</summary>
    /// <typeparam name="TEntry">The type of the entries. For several kinds of entries, name their abstract base class.</typeparam>
    /// <param name="policy">An authorization policy that the user must meet while the stream lasts. Its resource is the <see cref="PageCaller"/>.</param>
    /// <exception cref="InvalidOperationException">The history is offered already, or the policy is unknown.</exception>
    public RoomOffer History<TEntry>(string? policy = null)
        where TEntry : notnull
    {
        Check("the history", isOffered: _room.History is not null, policy);
        _room.History = new OfferedHistory(
            $"{_room.Name}.follow",
            policy,
            AnnotatedType.Of(typeof(TEntry), mayBeNull: true) with { IsNullable = false },
            (room, after, cancellation) => WriteAsync(room.WatchHistoryChangesAsync<TEntry>(after, cancellation), cancellation));
        _room.Older = new OfferedOlder(
            $"{_room.Name}.older",
            policy,
            (room, before, limit, cancellation) => WriteAsync(OlderEntries.ReadAsync<TEntry>(room, before, limit, cancellation), cancellation));
        return this;
    }

    /// <summary>Lets a page watch which signed-in users are present. A user is present while one of that user's pages watches this.</summary>
    /// <remarks>
    /// It needs <see cref="RoomAccess.Read"/>, and ends when the user loses that right. Pages receive each user's identifier. Nothing is saved.
    /// The users of an instance that has died leave within about 15 seconds. If 1,000 pages are present in a room through one instance, it refuses
    /// further ones with the code <c>too-many</c>.
    /// </remarks>
    /// <param name="policy">An authorization policy that the user must meet while the stream lasts. Its resource is the <see cref="PageCaller"/>.</param>
    /// <exception cref="InvalidOperationException">The presence is offered already, or the policy is unknown.</exception>
    public RoomOffer Presence(string? policy = null)
    {
        Check("the presence", isOffered: _room.Presence is not null, policy);
        _room.Presence = new OfferedPresence($"{_room.Name}.presence", policy);
        return this;
    }

    /// <summary>Lets the view, queries, history and presence that you have listed so far check their policies less often, for a busy room.</summary>
    /// <remarks>
    /// By default, each page's stream checks its policy before each batch of items. With an interval, <b>a user who no longer meets the policy
    /// can read on for that long.</b> Calls, new streams and the room's <see cref="IRoomAccess"/> are always checked.
    /// </remarks>
    /// <param name="interval">How long a stream relies on its last check.</param>
    /// <exception cref="InvalidOperationException">None of those offers has a policy.</exception>
    public RoomOffer CheckPoliciesEvery(TimeSpan interval)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.Zero);
        var streams = _room.Offers.Where(offer => offer is { Policy: not null } and not OfferedCall).ToList();
        streams.ForEach(stream => stream.CheckInterval = interval);
        return streams.Count > 0
            ? this
            : throw Mistake("an interval for the policies", "List it after a View, Watch, History or Presence that has a policy.");
    }

    /// <summary>Finds an attribute that a minimal API would enforce on such a function, and that an offer would ignore.</summary>
    private static string? DescribeIgnoredRule(MethodInfo create, Type input)
    {
        MemberInfo[] members = [create, input];
        if (Array.Find(members, each => each.GetCustomAttributes(inherit: true).Any(rule => rule is IAuthorizeData or IAuthorizationRequirementData)) is { } at)
            return $"[Authorize] or a similar attribute on {(at == input ? input.Name : "its function")} would protect nothing. Pass policy: \"name\" instead.";
        return Array.Find(create.GetParameters(), each => each.IsDefined(typeof(ValidationAttribute), inherit: false)) is { } parameter
            ? $"A validation attribute on the parameter {parameter.Name} of its function would check nothing. Move it to a member of the input or the call."
            : null;
    }

    private static async Task<object?> SendAsync(IRoomRef room, object call, string key)
    {
        await room.CallOnceAsync((IRoomCall)call, key).ConfigureAwait(false);
        return null;
    }

    private async Task<object?> AskAsync<TReply>(IRoomRef room, object call, string key)
    {
        var reply = call is IRoomQuery<TReply> query ? room.CallAsync(query) : room.CallOnceAsync((IRoomCall<TReply>)call, key);
        return Json.Write(await reply.ConfigureAwait(false));
    }

    private OpenQuery OpenerOf<TQuery, TReply>(AnnotatedType input)
        where TQuery : IRoomQuery<TReply> =>
        async (room, json, caller, cancellation) => room.WatchChangesAsync(
            await Json.Reader.ReadCallAsync(json, input, static (TQuery query, PageCaller _) => query, caller, cancellation).ConfigureAwait(false),
            cancellation);

    private async IAsyncEnumerable<HistoryChange<JsonElement>> WriteAsync<TEntry>(
        IAsyncEnumerable<HistoryChange<TEntry>> changes, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var change in changes.WithCancellation(cancellation).ConfigureAwait(false))
        {
            var value = change.Kind == HistoryChangeKind.Erased ? default : Json.Write(change.Value);
            yield return new(change.Number, change.Kind, value) { HistoryId = change.HistoryId, RoomTag = change.RoomTag, Hide = change.Hide };
        }
    }

    /// <summary>Returns the result of a room's method, without its task. Only the method in the class tells where it can be null.</summary>
    private AnnotatedType ResultOf(MethodInfo method, Type result)
    {
        if (method.DeclaringType is { IsInterface: true } contract)
            method = _room.Class.Type.GetInterfaceMap(contract).TargetMethods.Single();
        var returned = AnnotatedType.Of(method);
        return returned.Type == result ? returned : returned.Arguments[0];
    }

    private void Check(string subject, bool isOffered, string? policy)
    {
        if (isOffered)
            throw Mistake(subject, "It is offered already.");
        if (policy is not null && _offers.LacksPolicy(policy))
            throw Mistake(subject, $"There is no policy \"{policy}\". Add it with builder.Services.AddAuthorizationBuilder().AddPolicy.");
    }

    private InvalidOperationException Mistake(string subject, string problem) => new($"Cannot offer {subject} of the room {_room.Class.Type.Name}. {problem}");
}
