using System.Reflection;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>A filter that guards a call, a view or a history cannot be avoided with another method of the hub.</summary>
public sealed class HubFilterSpecs(HubFilterSpecs.Site site) : IClassFixture<HubFilterSpecs.Site>
{
    /// <summary>Knows only the three plain methods. It refuses the room <c>secret</c>, redirects <c>alias</c>, and hides the start of <c>late</c>.</summary>
    public sealed class Guard : IHubFilter
    {
        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var (method, arguments) = (invocationContext.HubMethod, invocationContext.HubMethodArguments.ToArray());
            if ((method.Name, method.GetCustomAttribute<HubMethodNameAttribute>()?.Name, arguments.Length)
                is not (("CallRoomAsync", "ClusterActors.Call", 6) or ("WatchRoomAsync", "ClusterActors.Watch", 4)
                or ("FollowRoomAsync", "ClusterActors.Follow", 5)))
            {
                return next(invocationContext);
            }

            switch (arguments[2])
            {
                case "secret":
                    throw new HubException("It is a secret.");
                case "alias":
                    arguments[2] = "target";
                    break;
                case "late":
                    arguments[3] = 10L;
                    break;
                default:
                    return next(invocationContext);
            }

            return next(new(invocationContext.Context, invocationContext.ServiceProvider, invocationContext.Hub, method, arguments));
        }
    }

    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddRoom<Office.NoteRoom>().AddSignalR().AddHubOptions<RoomHub>(hub => hub.AddFilter<Guard>()),
        app => app.MapRoomHub("/rooms", offer => Office.Notes(offer).Call<Office.Write>().View().History<string>()));

    [Theory]
    [InlineData("ClusterActors.Call", "It is a secret.")]
    [InlineData("ClusterActors.CallInOrder", "It is a secret.")]
    [InlineData("CallRoomAsync", "Method does not exist.")]
    public async Task No_method_for_a_call_avoids_the_filter(string method, string error)
    {
        await using var page = await site.ConnectAsync("ann");

        Assert.Contains(error, (await Assert.ThrowsAsync<HubException>(() => WriteAsync(page, method, "secret"))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("It is a secret.", "ClusterActors.Watch", "secret")]
    [InlineData("It is a secret.", "ClusterActors.WatchVersions", "secret", true)]
    [InlineData("It is a secret.", "ClusterActors.Query", "secret", "Find", 0)]
    [InlineData("It is a secret.", "ClusterActors.Follow", "secret", 0)]
    [InlineData("It is a secret.", "ClusterActors.Older", "secret", 5, 5)]
    [InlineData("(forbidden)", "ClusterActors.Older", "late", 5, 5)]
    [InlineData("Method does not exist.", "WatchRoomAsync", "secret")]
    public async Task No_method_for_a_stream_avoids_the_filter(string error, string method, params object[] arguments)
    {
        await using var page = await site.ConnectAsync("ann");

        Assert.EndsWith(error, (await Assert.ThrowsAsync<HubException>(() => FirstAsync(page, method, arguments))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_gets_the_refusal_of_a_filter_as_data()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);

        JsonElement[] errors =
        [
            await WriteAsync(page, "ClusterActors.Call", "secret"),
            (await FirstAsync(page, "ClusterActors.Watch", "secret")).GetProperty("error"),
            (await FirstAsync(page, "ClusterActors.Follow", "secret", 0)).GetProperty("error"),
            (await FirstAsync(page, "ClusterActors.Older", "secret", 5, 5)).GetProperty("error"),
        ];

        Assert.All(errors, error => Assert.Equal("refused It is a secret.", $"{error.GetProperty("kind")} {error.GetProperty("message")}"));
    }

    [Fact]
    public async Task The_room_that_a_filter_chooses_applies_to_each_method()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);

        var reply = await WriteAsync(page, "ClusterActors.Call", "alias");

        Assert.Equal("hello", (await FirstAsync(page, "ClusterActors.Watch", "target")).GetProperty("patch")[0].GetProperty("value").GetString());
        var view = await FirstAsync(page, "ClusterActors.Watch", "alias");
        Assert.Equal(reply.GetProperty("epoch").ToString(), view.GetProperty("epoch").ToString());
        Assert.Equal("hello", (await FirstAsync(page, "ClusterActors.Older", "alias", 5, 5)).GetProperty("value").GetString());
    }

    private static Task<JsonElement> WriteAsync(HubConnection page, string method, string id)
    {
        object?[] arguments = ["note", id, "Write", new { text = "hello" }, $"command({Guid.NewGuid():N},1,1)"];
        if (method == "ClusterActors.CallInOrder")
            arguments = [.. arguments, false, Channel.CreateBounded<bool>(1).Reader];
        return page.InvokeCoreAsync<JsonElement>(method, arguments).WaitAsync(Eventually.Limit);
    }

    private static Task<JsonElement> FirstAsync(HubConnection page, string method, params object[] arguments) =>
        page.StreamAsyncCore<JsonElement>(method, ["note", .. arguments]).FirstAsync().AsTask().WaitAsync(Eventually.Limit);
}
