using System.Net;
using System.Text.Json.Nodes;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Harness;

/// <summary>Asks managers like an operator.</summary>
public static class Fleet
{
    /// <summary>The state of each server that a manager knows, <c>null</c> while it does not answer.</summary>
    internal static async Task<ViewReply?> ViewAsync(ServerAddress manager)
    {
        try
        {
            await using var client = new ManagerClient([manager]);
            return await client.ViewAsync();
        }
        catch (FleetException)
        {
            return null;
        }
    }

    /// <summary>Waits until a manager sees a server in this state.</summary>
    internal static async Task<ServerView> SeesAsync(ServerAddress manager, string node, ServerState state)
    {
        ServerView? seen = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                seen = (await ViewAsync(manager))?.Nodes.SingleOrDefault(server => server.Node == node);
                return seen?.State == state;
            },
            () => $"{manager} sees {node} as {state}; last seen: {seen?.State.ToString() ?? "nothing"}");
        return seen!;
    }

    /// <summary>Repeats a request to the HTTP API until its reply meets a condition. Of the errors, only 503 is repeated, which means "try again".</summary>
    public static async Task<JsonNode> ApiReplyAsync(Func<Task<HttpResponseMessage>> send, Func<JsonNode, bool>? condition = null)
    {
        var body = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                using var reply = await send();
                body = await reply.Content.ReadAsStringAsync();
                Assert.True(reply.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable, $"{reply.StatusCode}: {body}");
                return reply.StatusCode == HttpStatusCode.OK && (condition?.Invoke(JsonNode.Parse(body)!) ?? true);
            },
            () => $"another reply than {body}");
        return JsonNode.Parse(body)!;
    }

    /// <summary>Asks for one allocation.</summary>
    public static async Task<WorkerAllocation> AllocateAsync(ServerAddress manager, string? key = null)
    {
        await using var client = new ManagerClient([manager]);
        return await client.AllocateAsync(key, false);
    }
}
