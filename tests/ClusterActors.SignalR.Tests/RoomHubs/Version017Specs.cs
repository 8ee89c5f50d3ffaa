using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The specs send what live.js of version 0.17 sends, and expect the texts that it takes apart.</summary>
public sealed class Version017Specs(OrderedCallSpecs.Site site) : IClassFixture<OrderedCallSpecs.Site>
{
    private const string Proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";
    private const string NoResult = " HubException: The room has given no result. (outcome-unknown)";

    private readonly string _id = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task A_reply_and_a_view_have_the_same_version()
    {
        await using var page = await site.ConnectAsync("ann");

        var reply = await await SendAsync(page, 1, "a");
        var view = await page.StreamAsync<JsonElement>("ClusterActors.WatchVersions", "poster", _id, true).FirstAsync().AsTask().WaitAsync(Eventually.Limit);

        Assert.Equal($$"""{"epoch":{{view.GetProperty("epoch")}},"version":{{view.GetProperty("version")}},"value":"a"}""", reply.GetRawText());
    }

    [Theory]
    [InlineData("rude", $"{Proof} HubException: Be polite. (rude)")]
    [InlineData("bug", Proof)]
    public async Task An_error_is_a_text_with_its_proof(string title, string error)
    {
        await using var page = await site.ConnectAsync("ann");

        Assert.Equal(error, await ErrorOfAsync(await SendAsync(page, 1, title)));
    }

    [Fact]
    public async Task A_lost_room_has_its_calls_repeated_in_order()
    {
        await using var page = await site.ConnectAsync("ann");
        var gate = site.Hold(_id);
        var (first, second) = (await SendAsync(page, 1, "a"), await SendAsync(page, 2, "b"));

        gate.SetException(new RoomException(RoomError.Timeout, "The room is lost.") { MayHaveHappened = true });

        Assert.Equal($"An unexpected error occurred invoking 'ClusterActors.CallInOrder' on the server.{NoResult}", await ErrorOfAsync(first));
        Assert.Equal(Proof + NoResult, await ErrorOfAsync(second));
        _ = await SendAsync(page, 1, "a");
        Assert.Equal("ab", (await await SendAsync(page, 2, "b")).GetProperty("value").GetString());
    }

    private static async Task<string> ErrorOfAsync(Task call) => (await Assert.ThrowsAsync<HubException>(() => call)).Message;

    /// <summary>Sends a call, and returns its reply. The .NET client reads an upload only after it has sent the invocation.</summary>
    private async Task<Task<JsonElement>> SendAsync(HubConnection page, int number, string title)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reply = page.InvokeAsync<JsonElement>(
            "ClusterActors.CallInOrder", "poster", _id, "Rename", new { title }, $"command({_id},{number},1)", number > 1, UploadAsync());
        await sent.Task.WaitAsync(Eventually.Limit);
        return reply.WaitAsync(Eventually.Limit);

        async IAsyncEnumerable<bool> UploadAsync()
        {
            sent.SetResult();
            await Task.Yield();
            yield break;
        }
    }
}
