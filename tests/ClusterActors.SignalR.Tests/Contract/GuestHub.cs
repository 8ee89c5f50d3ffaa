using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Contract;

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed class Card
{
    public string? HolderName { get; set; }

    public DayOfWeek Day { get; set; }

    public string? Secret { get; set; }
}

public sealed class InvalidNameException() : HubException("The name is too short.");

/// <summary>A scoped service, which shows who shares a scope.</summary>
public sealed class UnitOfWork
{
    public string Steps { get; set; } = "";
}

/// <summary>A hub that uses nothing of the fleet, so that it also runs on plain ASP.NET Core.</summary>
public sealed class GuestHub(Journal journal, UnitOfWork work, IHttpContextAccessor http) : Hub
{
    public sealed class OwnReader(ChannelReader<int> inner) : ChannelReader<int>
    {
        public override bool TryRead(out int item) => inner.TryRead(out item);

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) => inner.WaitToReadAsync(cancellationToken);
    }

    public static Exception? FailureOf(string? how) => how switch
    {
        "HubException" => new HubException("Closed for today."),
        "a derived HubException" => new InvalidNameException(),
        "a bug" => new FormatException("The price is no number."),
        "a wrong key" => new AuthenticationException("The key is wrong."),
        "an ArgumentException" => new ArgumentException("The list is empty."),
        "an outage" => new InvalidOperationException("The query has failed.", new TimeoutException()),
        "a refusal" => new RoomException(RoomError.Refused, "No funds.") { Code = "funds" },
        _ => null,
    };

    public override async Task OnConnectedAsync()
    {
        string? how = Context.GetHttpContext()!.Request.Query["how"];
        Context.Items["greeting"] = "hello";
        if (how == "an abort")
            Context.Abort();
        if (how == "a greeting")
        {
            await Groups.AddToGroupAsync(Context.ConnectionId, "greeted");
            await Clients.Group("greeted").SendAsync("on", "group");
            await Clients.Caller.SendAsync("on", "caller");
            await Clients.User(Context.UserIdentifier!).SendAsync("on", HubClient.End);
        }

        Run(how);
    }

    public override Task OnDisconnectedAsync(Exception? exception)
    {
        journal.Note($"{Context.UserIdentifier} has left{(exception is null ? "" : " with an exception")}");
        return Task.CompletedTask;
    }

    public int Run(string? how) => FailureOf(how) is { } failure ? throw failure : 7;

    [HubMethodName("Renamed")]
    public async ValueTask<int> RunLater(string how)
    {
        await Task.Yield();
        return Run(how);
    }

    [Authorize("staff")]
    public int Restricted() => 7;

    public Card Echo(Card card) => card;

    public string Surroundings([FromKeyedServices("till")] string keyed) =>
        $"{Context.UserIdentifier} {Context.Items["greeting"]} {work.Steps} {http.HttpContext?.Request.Query["user"]} {keyed} {SeeingFilter.Tenant.Value}";

    public string Request() => $"{Context.GetHttpContext()!.Items["middleware"]}";

    public string Id() => Context.ConnectionId;

    public async IAsyncEnumerable<int> Count(string how, [EnumeratorCancellation] CancellationToken cancel)
    {
        yield return 1;
        await Task.Delay(1, cancel);
        yield return Run(how);
    }

    public ChannelReader<int> CountInChannel(string how)
    {
        var channel = Channel.CreateUnbounded<int>();
        channel.Writer.TryWrite(1);
        channel.Writer.Complete(FailureOf(how));
        return channel.Reader;
    }

    public OwnReader CountInOwnReader(string how) => Run(how) > 0 ? new(CountInChannel(how)) : null!;

    public async Task<int> Sum(IAsyncEnumerable<int> numbers) => await numbers.AggregateAsync((sum, number) => sum + number);

    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);

    public Task<int> Ask(string connection) => Clients.Client(connection).InvokeAsync<int>("twice", 21, CancellationToken.None);

    public Task SendCard(string connection, Card card) => Clients.Client(connection).SendAsync("card", card);

    public async Task Send(string to, string other)
    {
        var recipients = to switch
        {
            "all" => Clients.All,
            "others" => Clients.Others,
            "all except" => Clients.AllExcept(other),
            "a group" => Clients.Group("red"),
            "others in a group" => Clients.OthersInGroup("red"),
            "groups" => Clients.Groups("red", "blue"),
            "a user" => Clients.User("bo"),
            "users" => Clients.Users("ann", "bo"),
            "a connection" => Clients.Client(other),
            "connections" => Clients.Clients(other, Context.ConnectionId),
            "a closed connection" => Clients.Client("gone"),
            _ => Clients.User(null!),
        };
        await recipients.SendAsync("on", to);
        await Clients.All.SendAsync("on", HubClient.End);
    }

    public Task SendInvalid() => Clients.Group("empty").SendAsync("on", new Action(() => { }));

    public Task SendBytes(int length) => Clients.Group("empty").SendAsync("on", new string('x', length));
}
