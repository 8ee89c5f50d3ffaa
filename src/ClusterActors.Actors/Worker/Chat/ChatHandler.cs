using System.Buffers;
using System.Globalization;
using System.Text;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Worker.Chat;

/// <summary>The <c>chat</c> handler (PROTOCOL.md section 8.5). Each room is a group with message history.</summary>
internal sealed class ChatHandler(TimeProvider time) : IAsyncBusinessHandler
{
    /// <summary>A client's room and display name.</summary>
    private sealed record Seat(string Room, string Name);

    private const int MaxNameLength = 40;
    private const int MaxTextLength = 2000;
    private const int MostTold = 50;

    private IBusinessHost _host = null!;

    /// <inheritdoc/>
    public void Start(IBusinessHost host) => _host = host;

    /// <inheritdoc/>
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var seat = client.State as Seat;
        var said = new Dictionary<string, string>(StringComparer.Ordinal);
        var wrong = Read(message.Bytes, said);
        switch (said.GetValueOrDefault("op"))
        {
            case var _ when wrong is not null:
                break;
            case "enter" when said.TryGetValue("room", out var room) && said.TryGetValue("name", out var name):
                Leave(client, seat);
                client.State = seat = new Seat(room, NameOf(client) ?? name);
                await _host.Groups.AddAsync(client, room, most: MostTold).ConfigureAwait(false);
                client.Send(Event(("event", "entered"), ("room", room), ("node", _host.Node)));
                if (said.GetValueOrDefault("again") != "1")
                    _host.SendToGroup(room, Event(("event", "came"), ("room", room), ("name", seat.Name)));
                break;
            case "say" when said.ContainsKey("text") && seat is null:
                wrong = "you are in no room: enter one first";
                break;
            case "say" when said.TryGetValue("text", out var text):
                var (id, line) = Said(seat!.Room, seat.Name, said, text);
                wrong = _host.SendToGroup(seat.Room, line, keepAs: id) ? null : "too many messages are in flight; try again";
                break;
            case "leave":
                Leave(client, seat);
                break;
            default:
                wrong = "unknown request; expected op=enter&room=R&name=N, op=say&text=T or op=leave";
                break;
        }

        if (wrong is not null)
            client.Send(Event(("event", "refused"), ("id", said.GetValueOrDefault("id")), ("msg", Wording.WithoutControls(wrong))));
    }

    /// <summary>Delivers a message from an operator or a worker of version 0.5 to the local members.</summary>
    public ExchangeReply OnExchange(string from, ExchangeMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        var said = new Dictionary<string, string>(StringComparer.Ordinal);
        if (Read(message.Payload.Span, said) is { } wrong)
            return ExchangeReply.Refuse(wrong);
        var (what, text) = (said.GetValueOrDefault("event"), said.GetValueOrDefault("text"));
        if (!said.TryGetValue("room", out var room) || !said.TryGetValue("name", out var name) || !(what is "came" or "left" || (what is "said" && text is not null)))
            return ExchangeReply.Refuse("the chat handler expects event=said&room=R&name=N&text=T");
        var (id, line) = what == "said" ? Said(room, name, said, text!, said.GetValueOrDefault("at")) : ("", message.Text);
        ((ILocalGroups)_host).SendToGroupHere(room, line, id, from);
        return "";
    }

    private static string? NameOf(IClient client) => client.Admission.User is { } user
        ? Wording.WithoutControls(user.Length > MaxNameLength ? user[..MaxNameLength] : user)
        : null;

    private static string? Read(ReadOnlySpan<byte> payload, Dictionary<string, string> said)
    {
        var reader = new ParameterReader(payload);
        while (reader.TryRead(out var parameter, out var encoded))
        {
            var name = Encoding.UTF8.GetString(parameter);
            if (!ParameterReader.TryDecode(encoded, out var value))
                return $"{name} is not UTF-8";
            said[name] = value;
            if (WhatIsWrong(name, value) is { } wrong)
                return wrong;
        }

        return reader.Error;
    }

    private static string? WhatIsWrong(string name, string value) => name switch
    {
        "room" or "name" when string.IsNullOrWhiteSpace(value) || value.Length > MaxNameLength || value.Any(char.IsControl) =>
            $"{name} {Wording.Quote(value)} must have 1-{MaxNameLength} characters, and no control characters",
        "id" when !LeaseToken.IsValid(value) => $"id {Wording.Quote(value)} must be 1-{LeaseToken.MaxLength} characters of A-Z a-z 0-9 _ -",
        "text" when value.Length is 0 or > MaxTextLength => $"text has {value.Length} characters; it must have 1-{MaxTextLength}",
        _ => null,
    };

    private static string Event(params ReadOnlySpan<(string Name, string? Value)> parameters)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ParameterWriter(output);
        foreach (var (name, value) in parameters)
        {
            if (value is not null)
                writer.Add(Encoding.UTF8.GetBytes(name), value);
        }

        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private (string Id, string Line) Said(string room, string name, Dictionary<string, string> said, string text, string? told = null)
    {
        var id = said.GetValueOrDefault("id") ?? Guid.NewGuid().ToString("N");
        var at = long.TryParse(told, NumberStyles.None, CultureInfo.InvariantCulture, out var then) ? then : time.GetUtcNow().ToUnixTimeMilliseconds();
        return (id, Event(("event", "said"), ("room", room), ("name", name), ("id", id), ("at", at.ToString(CultureInfo.InvariantCulture)), ("text", text)));
    }

    private void Leave(IClient client, Seat? seat)
    {
        client.State = null;
        if (seat is null)
            return;
        _host.Groups.Remove(client, seat.Room);
        _host.SendToGroup(seat.Room, Event(("event", "left"), ("room", seat.Room), ("name", seat.Name)));
    }
}
