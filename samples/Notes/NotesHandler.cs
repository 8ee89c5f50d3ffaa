using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.Logging;

namespace Notes;

/// <summary>Stores notes, notifies all clients in the fleet of a new one, and fetches notes from other workers.</summary>
public sealed class NotesHandler(ILogger<NotesHandler> log) : IAsyncBusinessHandler
{
    private const string Help = "Commands: put NAME TEXT, get NAME, or ask NODE NAME";

    private IBusinessHost? _host;

    // The worker gets a local store, which is replicated to other workers.
    public bool UsesData => true;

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
            ["get", var name] => Words(name, await Host.Data.GetTextAsync($"note/{name}")),
            ["ask", var node, var name] => await AskAsync(node, name),
            _ => Help,
        });

    // Handles a request from another worker.
    public async ValueTask<ExchangeReply> OnExchangeAsync(string from, ExchangeMessage message) =>
        Words(message.Text, await Host.Data.GetTextAsync($"note/{message.Text}"));

    private static string Words(string name, string? note) => note ?? $"There is no note for {name}.";

    private async Task<string> PutAsync(string name, string text)
    {
        var written = await Host.Data.PutAsync($"note/{name}", text);
        if (written.Refusal is { } refusal)
            return $"Not saved: {refusal.Msg}.";
        Host.SendToFleet($"{name} has a new note.");
        return "Saved.";
    }

    private async Task<string> AskAsync(string node, string name)
    {
        var reply = await Host.ExchangeAsync(node, name);
        return reply.IsAnswered ? $"{node} replied: {reply.Text}" : $"{node} did not reply: {reply.Reason}.";
    }
}
