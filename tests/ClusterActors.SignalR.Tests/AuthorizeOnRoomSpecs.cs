using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>ASP.NET Core's attribute protects no room, so a room must not have it.</summary>
public sealed class AuthorizeOnRoomSpecs
{
    public sealed record Refund : IRoomCall;

    [Authorize]
    public sealed record Pay : IRoomCall;

    public abstract class Plain : Room<int>
    {
        protected override int Initial() => 0;
    }

    [Authorize(Roles = "agent")]
    public abstract class ForAgents : Plain;

    [Room("class")]
    public sealed class OnBaseClass : ForAgents;

    [Room("method")]
    public sealed class OnHandler : Plain
    {
        [Authorize("agents")]
        public void Handle(Refund refund) => Save(1);
    }

    [Room("view")]
    public sealed class OnView : Plain, IRoomView<int>
    {
        [Authorize]
        int IRoomView<int>.View(string? viewer) => State;
    }

    [Room("call")]
    public sealed class OnCall : Plain
    {
        public void Handle(Pay pay) => Save(1);
    }

    [Fact]
    public void A_room_with_the_attribute_cannot_be_registered()
    {
        AssertRefused<OnBaseClass>("its class");
        AssertRefused<OnHandler>("its method Handle(Refund)");
        AssertRefused<OnView>("View(String)");
        AssertRefused<OnCall>("its call Pay");
    }

    private static void AssertRefused<TRoom>(string place)
        where TRoom : Room
    {
        var failure = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRoom<TRoom>());

        Assert.All([typeof(TRoom).Name, "[Authorize]", place], part => Assert.Contains(part, failure.Message, StringComparison.Ordinal));
    }
}
