using ClusterActors;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.Logging;

namespace Notes;

/// <summary>Stores notes in the fleet store, notifies all clients of a new one, and asks other workers for them.</summary>
public sealed class NotesHandler(IFleetStore store, ILogger<NotesHandler> log) : IAsyncBusinessHandler
{
    private const string Help = "Commands: put NAME TEXT, get NAME, or ask NODE NAME";

    private IBusinessHost? _host;

    private IBusinessHost Host => _host!;

    public void Start(IBusinessHost host)
    {
        _host = host;
        log.LogInformation("{Node} stores notes", host.Node);
    }

    public ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        client.Send(Help);
        return ValueTask.CompletedTask;
    }

    // Awaiting the disk or another worker does not block a thread.
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
        client.Send(message.Text.Split(' ', 3) switch
        {
            ["put", var name, var text] => await PutAsync(name, text),
            ["get", var name] => Words(name, await store.GetTextAsync($"note/{name}", cancellation)),
            ["ask", var node, var name] => await AskAsync(node, name),
            _ => Help,
        });

    // Handles a request from another worker.
    public async ValueTask<ExchangeReply> OnExchangeAsync(string from, ExchangeMessage message) =>
        Words(message.Text, await store.GetTextAsync($"note/{message.Text}"));

    private static string Words(string name, string? note) => note ?? $"There is no note for {name}.";

    private async Task<string> PutAsync(string name, string text)
    {
        try
        {
            await store.PutAsync($"note/{name}", text);
        }
        catch (FleetStoreException failure)
        {
            return $"{(failure.MayHaveHappened ? "Perhaps not saved" : "Not saved")}: {failure.Message}";
        }

        Host.SendToFleet($"{name} has a new note.");
        return "Saved.";
    }

    private async Task<string> AskAsync(string node, string name)
    {
        var reply = await Host.ExchangeAsync(node, name);
        return reply.IsAnswered ? $"{node} replied: {reply.Text}" : $"{node} did not reply: {reply.Reason}.";
    }
}
