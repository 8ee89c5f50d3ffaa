using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using ClusterActors.TestRooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.LifeApp;

/// <summary>Replies to each command with a text that starts with <c>ok</c>, <c>failed</c> or <c>unknown</c>. Group messages start with <c>said</c>.</summary>
public class LifeHandler(IBusinessHost host, Counters counters, Documents documents) : IAsyncBusinessHandler
{
    public const string Group = "all";

    /// <summary>The environment variable that gives rooms their default idle timeout, instead of a few seconds.</summary>
    public const string DefaultIdleTimeout = "LIFE_DEFAULT_IDLE_TIMEOUT";

    public virtual bool UsesData => false;

    public static void ConfigureServices(IServiceCollection services)
    {
        services.AddSingleton<Counters>().AddSingleton<Documents>().AddRoom<DocumentRoom>();
        if (Environment.GetEnvironmentVariable(DefaultIdleTimeout) is null)
            CounterHandler.ConfigureServices(services);
        else
            services.AddRoom<CounterRoom>();
    }

    /// <summary>Returns <c>ok</c>, the number of workers that did not reply, and the members' connections.</summary>
    public static string Describe(GroupMembers members) =>
        string.Join(' ', members.Connections.Select(member => member.ConnectionId).Prepend($"ok {members.Unanswered.Count}"));

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
        client.Send(await ReplyAsync(client, message.Text.Split(' ')));

    public async ValueTask OnDisconnectedAsync(IClient client) => await counters.SaveAsync(client.State);

    public ExchangeReply OnExchange(string from, ExchangeMessage message) => host.Node;

    private async Task<string> ReplyAsync(IClient client, string[] words)
    {
        switch (words)
        {
            case ["join", var group]:
                return await host.Groups.AddAsync(client, group) ? "ok" : "failed";
            case ["say", var group, var sender, var number]:
                return await host.SendToGroupAsync(group, $"said {sender} {number}") ? "ok" : "failed";
            case ["who"]:
                return Describe(await host.Groups.WhoIsInAsync(Group));
            case ["ask", var node]:
                var reply = await host.ExchangeAsync(node, "name");
                return reply.IsAnswered ? $"ok {reply.Text}" : $"failed {reply.Reason}";
            case ["play", _, _]:
                client.State = words;
                return "ok";
            case ["local", var name, var amount]:
                return await AddLocallyAsync(name, int.Parse(amount, null));
            case ["read" or "version", _, ..]:
                return await documents.RunAsync(words);
            default:
                return await counters.RunAsync(words);
        }
    }

    private async Task<string> AddLocallyAsync(string name, int amount)
    {
        try
        {
            return amount == 0 ? $"ok {await host.Data.GetTextAsync(name) ?? "0"}" : $"ok {await host.Data.AddAsync(name, amount)}";
        }
        catch (DataUnavailableException failure)
        {
            return $"unknown {failure.Message}";
        }
    }
}

/// <summary>The same handler with a local store, which a node on PostgreSQL cannot have.</summary>
public sealed class LocalLifeHandler(IBusinessHost host, Counters counters, Documents documents) : LifeHandler(host, counters, documents)
{
    public override bool UsesData => true;
}
