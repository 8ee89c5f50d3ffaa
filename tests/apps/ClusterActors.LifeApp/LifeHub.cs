using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.LifeApp;

/// <summary>Runs the commands of <see cref="LifeHandler"/>, except for exchanges and the local store.</summary>
public sealed class LifeHub(Counters counters, Documents documents, IHubPresence<LifeHub> presence) : Hub
{
    public async Task Run(string command) => await Clients.Caller.SendAsync("text", await ReplyAsync(command.Split(' ')));

    public override Task OnDisconnectedAsync(Exception? exception) => counters.SaveAsync(Context.Items.TryGetValue("play", out var play) ? play : null);

    private async Task<string> ReplyAsync(string[] words)
    {
        switch (words)
        {
            case ["join", var group]:
                await Groups.AddToGroupAsync(Context.ConnectionId, group);
                return "ok";
            case ["say", var group, var sender, var number]:
                await Clients.Group(group).SendAsync("text", $"said {sender} {number}");
                return "ok";
            case ["who"]:
                return LifeHandler.Describe(await presence.GetMembersAsync(LifeHandler.Group));
            case ["play", _, _]:
                Context.Items["play"] = words;
                return "ok";
            case ["read" or "version", _, ..]:
                return await documents.RunAsync(words);
            default:
                return await counters.RunAsync(words);
        }
    }
}
