using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A chat for members, with access rules. Some names make the rules misbehave.</summary>
[Room("club")]
internal sealed class ClubRoom : Room<ClubRoom.Club>, IRoomAccess, IRoomView<string>
{
    public const string ReadOnly = "reader";
    public const string Thrower = "thrower";
    public const string Changer = "changer";
    public const string Banned = "banned";
    public const string Expired = "expired";

    public sealed record Club(ImmutableHashSet<string> Members, string Last, int Starts = 0);

    public sealed record Add(params string[] Users) : IRoomCall;

    /// <summary>Says something, and removes a member in the same turn.</summary>
    public sealed record Say(string Text, string? Removes = null) : IRoomCall<string?>;

    public sealed record Correct(long Number, string Text, string? Removes = null) : IRoomCall;

    public sealed record Whisper(string Text, string Removes) : IRoomCall;

    public sealed record RemoveLater(string User) : IRoomCall;

    /// <summary>Adds a member to another club in each of the ways that the server has.</summary>
    public sealed record Recommend(string Other) : IRoomCall;

    public sealed record Visit(string Other);

    public sealed class VisitJob(IRooms rooms) : IRoomJob<Visit>
    {
        public async Task RunAsync(Visit input, RoomJobContext job, CancellationToken cancel)
        {
            await rooms.Get<ClubRoom>(input.Other).CallAsync(new Add("job"), cancel);
            await job.Room.CallAsync(new Add("job"), cancel);
        }
    }

    public static void AddTo(IServiceCollection services) => services.AddRoom<ClubRoom>().AddRoomJob<VisitJob>();

    public bool Allows(string? user, RoomAccess access)
    {
        if (user == Changer)
            Save(State with { Last = "changed" });
        return user switch
        {
            Thrower when State.Last != "" => throw new InvalidOperationException("Boom"),
            Banned => throw Refuse("You are banned."),
            Expired => throw Refuse("Your trial has ended.", "trial-ended"),
            ReadOnly => access == RoomAccess.Read,
            _ => State.Members.Contains(user ?? "anonymous"),
        };
    }

    public string View(string? viewer) => $"{viewer}:{State.Last}";

    public void Handle(Add call) => Save(State with { Members = State.Members.Union(call.Users) });

    public string? Handle(Say call)
    {
        PublishText(call.Text);
        History.Append(call.Text);
        Save(State with { Last = call.Text, Members = State.Members.Remove(call.Removes ?? "") });
        return Caller;
    }

    public void Handle(Correct call)
    {
        History.Replace(call.Number, call.Text);
        Save(State with { Members = State.Members.Remove(call.Removes ?? "") });
    }

    public void Handle(Whisper call)
    {
        foreach (var subscriber in Subscribers)
            PublishTextTo(subscriber, call.Text);
        Save(State with { Members = State.Members.Remove(call.Removes) });
    }

    public void Handle(RemoveLater call) => Alarms.Set(call.User, TimeSpan.FromMinutes(1));

    public async Task HandleAsync(Recommend call)
    {
        await CallServices.GetRequiredService<IRooms>().Get<ClubRoom>(call.Other).AsServer().CallAsync(new Add("awaited"));
        Send<ClubRoom>(call.Other, new Add("sent"));
        Jobs.Start("visit", new Visit(call.Other));
    }

    protected override Club Initial() => new([], "");

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        if (State.Starts == 0)
            Save(State with { Starts = 1 });
        return default;
    }

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        Handle(new Say("late", Removes: name));
        return default;
    }
}
