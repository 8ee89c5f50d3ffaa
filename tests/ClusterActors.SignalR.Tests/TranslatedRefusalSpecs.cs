using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

public sealed class TranslatedRefusalSpecs
{
    public sealed class ShopHub(IRooms rooms) : Hub
    {
        public Task Buy(string key) => rooms.Get<CommandOutcomeSpecs.PurseRoom>("a").CallOnceAsync(new CommandOutcomeSpecs.Add(-1), key);
    }

    private sealed class German : IHubFilter
    {
        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            try
            {
                return await next(invocationContext);
            }
            catch (RoomException)
            {
                throw new HubException("Ihr Guthaben reicht nicht.");
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_filter_that_is_added_before_ClusterActors_rewords_a_refusal_and_a_command_keeps_its_code()
    {
        await using var app = await new Deployment<ShopHub>(Hosting.Kestrel)
        {
            Before = services => services.AddRoom<CommandOutcomeSpecs.PurseRoom>().AddSignalR(hubs => hubs.AddFilter(new German())),
        }.StartAsync();
        await using var client = await HubClient.ConnectAsync(app.FirstHub);

        var call = await Assert.ThrowsAsync<HubException>(() => client.Connection.InvokeAsync("Buy", "key"));
        var command = await Assert.ThrowsAsync<CommandException>(() => client.Connection.CommandAsync("Buy", []));

        Assert.EndsWith("Ihr Guthaben reicht nicht.", call.Message, StringComparison.Ordinal);
        Assert.Equal(("Ihr Guthaben reicht nicht.", "no"), (command.Message, command.Code));
    }
}
