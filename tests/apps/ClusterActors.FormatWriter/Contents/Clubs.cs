using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Admit(string User) : IRoomCall<string[]>;

[Room("club")]
public sealed class ClubRoom : Room<string[]>, IRoomAccess
{
    public bool Allows(string? user, RoomAccess access) => State.Contains(user);

    public string[] Handle(Admit call)
    {
        Save([.. State, call.User]);
        return State;
    }

    protected override string[] Initial() => [];
}

/// <summary>A room with access rules, whose record has a format of its own.</summary>
public sealed class Clubs : Content
{
    public override Task WriteBeforeStopAsync(WritingNode node) => node.Room<ClubRoom>("chess").AsServer().CallAsync(new Admit("ann"));

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ClubRoom>();
}
