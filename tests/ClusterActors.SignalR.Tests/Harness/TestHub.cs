using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ClusterActors.Actors.Worker;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>An ordinary hub that offers each of SignalR's features to a client.</summary>
public class TestHub(HubEvents events, CallScope scope, IBusinessHost? host = null, IHubPresence<TestHub>? presence = null) : Hub
{
    public string Echo(string text) => text;

    public string Node() => host?.Node ?? "plain";

    public string Id() => Context.ConnectionId;

    public string? User() => Context.UserIdentifier;

    public string? Query(string name) => Context.GetHttpContext()!.Request.Query[name];

    public string? Route(string name) => Context.GetHttpContext()!.Request.RouteValues[name] as string;

    public string Large(int length) => new('x', length);

    public string Request()
    {
        var http = Context.GetHttpContext()!;
        http.Response.OnCompleted(() =>
        {
            events.Add($"completed {http.Request.QueryString}");
            return Task.CompletedTask;
        });
        return $"{http.Request.Scheme} {http.Connection.RemoteIpAddress} {http.Connection.LocalIpAddress}:{http.Connection.LocalPort} "
            + $"{http.WebSockets.IsWebSocketRequest} {http.Response.StatusCode} {http.Response.HasStarted} {http.Connection.Id.Length > 0}";
    }

    public void SetCookie() => Context.GetHttpContext()!.Response.Cookies.Append("too", "late");

    public void AbortRequest() => Context.GetHttpContext()!.Abort();

    public string Register() => (events.Contexts[Context.ConnectionId] = Context).ConnectionId;

    public string Scope() => scope.Id;

    public void Note(string text) => events.Add(text);

    public void Fail() => throw new HubException("as requested");

    public void Abort() => Context.Abort();

    public void Block(string gate)
    {
        events.Add($"blocked {gate}");
        events.Gate(gate).Wait();
    }

    [Authorize("admins")]
    public string Secret() => "secret";

    public Task Join(string id, string group) => Groups.AddToGroupAsync(id, group);

    public Task Leave(string id, string group) => Groups.RemoveFromGroupAsync(id, group);

    public Task<int> Count(string group) => presence!.CountAsync(group);

    public IAsyncEnumerable<PresenceChange> Watch(string group, CancellationToken cancellation) => presence!.WatchAsync(group, cancellation);

    /// <summary>Calls the client method <c>on</c> with a text.</summary>
    public Task Send(string form, string[] names, string text) => (form switch
    {
        "All" => Clients.All,
        "AllExcept" => Clients.AllExcept(names),
        "Caller" => Clients.Caller,
        "Others" => Clients.Others,
        "Client" => Clients.Client(names[0]),
        "Clients" => Clients.Clients(names),
        "Group" => Clients.Group(names[0]),
        "Groups" => Clients.Groups(names),
        "GroupExcept" => Clients.GroupExcept(names[0], names[1..]),
        "OthersInGroup" => Clients.OthersInGroup(names[0]),
        "User" => Clients.User(names[0]),
        "Users" => Clients.Users(names),
        _ => throw new HubException($"unknown form {form}"),
    }).SendAsync("on", text);

    /// <summary>Invokes a client method, and returns its result or the type and message of the exception.</summary>
    public async Task<string> Ask(string id, string method)
    {
        try
        {
            return $"{await Clients.Client(id).InvokeAsync<int>(method, 20, Context.ConnectionAborted)}";
        }
        catch (Exception failure) when (failure is HubException or IOException)
        {
            return $"{failure.GetType().Name}: {failure.Message}";
        }
    }

    public async IAsyncEnumerable<string> Download(int count, int size, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        try
        {
            for (var i = 0; i < count; i++)
            {
                cancellation.ThrowIfCancellationRequested();
                events.Produced[Context.ConnectionId] = i + 1;
                yield return $"{i}".PadRight(size, '.');
            }
        }
        finally
        {
            events.Add($"stream ended {Context.ConnectionId}");
        }
    }

    public async Task<int> Upload(IAsyncEnumerable<string> items) => (await items.ToListAsync()).Sum(item => item.Length);

    public override Task OnDisconnectedAsync(Exception? exception)
    {
        events.Add($"disconnected {Context.ConnectionId}");
        return Task.CompletedTask;
    }
}

public interface IGreeted
{
    [HubMethodName("on")]
    Task On(string text);

    [HubMethodName("twice")]
    Task<int> Twice(int number);
}

public class TypedHub : Hub<IGreeted>
{
    public Task<int> Ask(int number) => Clients.Caller.Twice(number);

    public string? User() => Context.UserIdentifier;

    public override Task OnConnectedAsync() => Clients.Caller.On("welcome");
}

[Authorize]
public class SecureHub : Hub
{
    public string? User() => Context.UserIdentifier;
}

/// <summary>A scoped service.</summary>
public sealed class CallScope(HubEvents events) : IDisposable
{
    public string Id { get; } = Guid.NewGuid().ToString();

    public void Dispose() => events.Add($"disposed {Id}");
}

/// <summary>Marks the result of <c>Echo("filter")</c>.</summary>
public sealed class MarkingFilter : IHubFilter
{
    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        await next(invocationContext) is var result && result is "filter" ? "filtered" : result;
}

/// <summary>What the hubs of all workers have done.</summary>
public sealed class HubEvents
{
    private readonly ConcurrentDictionary<string, bool> _events = new();
    private readonly ConcurrentDictionary<string, ManualResetEventSlim> _gates = new();

    /// <summary>The number of stream items produced, by connection.</summary>
    public ConcurrentDictionary<string, int> Produced { get; } = new();

    /// <summary>The connections that have called <c>Register</c>.</summary>
    public ConcurrentDictionary<string, HubCallerContext> Contexts { get; } = new();

    public IEnumerable<string> All => _events.Keys;

    public void Add(string text) => _events[text] = true;

    public ManualResetEventSlim Gate(string name) => _gates.GetOrAdd(name, _ => new());

    public Task WaitForAsync(string text) => TestSupport.Eventually.HoldsAsync(() => _events.ContainsKey(text), text);
}
