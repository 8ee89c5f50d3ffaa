using System.Buffers;
using System.Globalization;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Groups;

namespace ClusterActors.Worker;

/// <summary>The <c>chat</c> handler (PROTOCOL.md section 8.5). Each room is a group with message history.</summary>
internal sealed class ChatHandler(TimeProvider time) : IAsyncBusinessHandler
{
    /// <summary>A client's room and display name.</summary>
    private sealed record Membership(string Room, string Name);

    private const int MaxNameLength = 40;
    private const int MaxTextLength = 2000;
    private const int MaxReplayed = 50;

    private IBusinessHost _host = null!;

    /// <inheritdoc/>
    public void Start(IBusinessHost host) => _host = host;

    /// <inheritdoc/>
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var membership = client.State as Membership;
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        var error = Read(message.Bytes, fields);
        switch (fields.GetValueOrDefault("op"))
        {
            case var _ when error is not null:
                break;
            case "enter" when fields.TryGetValue("room", out var room) && fields.TryGetValue("name", out var name):
                Leave(client, membership);
                client.State = membership = new Membership(room, NameOf(client) ?? name);
                await _host.Groups.AddAsync(client, room, most: MaxReplayed).ConfigureAwait(false);
                client.Send(Event(("event", "entered"), ("room", room), ("node", _host.Node)));
                if (fields.GetValueOrDefault("again") != "1")
                    _host.SendToGroup(room, Event(("event", "came"), ("room", room), ("name", membership.Name)));
                break;
            case "say" when fields.ContainsKey("text") && membership is null:
                error = "you are in no room: enter one first";
                break;
            case "say" when fields.TryGetValue("text", out var text):
                var (id, line) = FormatChatMessage(membership!.Room, membership.Name, fields, text);
                error = _host.SendToGroup(membership.Room, line, keepAs: id) ? null : "too many messages are in flight; try again";
                break;
            case "leave":
                Leave(client, membership);
                break;
            default:
                error = "unknown request; expected op=enter&room=R&name=N, op=say&text=T or op=leave";
                break;
        }

        if (error is not null)
            client.Send(Event(("event", "refused"), ("id", fields.GetValueOrDefault("id")), ("msg", Wording.WithoutControls(error))));
    }

    /// <summary>Delivers a message from an operator to the local members.</summary>
    public ExchangeReply OnExchange(string from, ExchangeMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        if (Read(message.Payload.Span, fields) is { } error)
            return ExchangeReply.Refuse(error);
        var (what, text) = (fields.GetValueOrDefault("event"), fields.GetValueOrDefault("text"));
        if (!fields.TryGetValue("room", out var room) || !fields.TryGetValue("name", out var name)
            || !(what is "came" or "left" || (what is "said" && text is not null)))
            return ExchangeReply.Refuse("the chat handler expects event=said&room=R&name=N&text=T");
        var (id, line) = what == "said" ? FormatChatMessage(room, name, fields, text!, fields.GetValueOrDefault("at")) : ("", message.Text);
        ((ILocalGroups)_host).SendToGroupHere(room, line, id, from);
        return "";
    }

    private static string? NameOf(IClient client) => client.Admission.User is { } user
        ? Wording.WithoutControls(user.Length > MaxNameLength ? user[..MaxNameLength] : user)
        : null;

    private static string? Read(ReadOnlySpan<byte> payload, Dictionary<string, string> fields)
    {
        var reader = new ParameterReader(payload);
        while (reader.TryRead(out var parameter, out var encoded))
        {
            var name = Encoding.UTF8.GetString(parameter);
            if (!ParameterReader.TryDecode(encoded, out var value))
                return $"{name} is not UTF-8";
            fields[name] = value;
            if (Validate(name, value) is { } error)
                return error;
        }

        return reader.Error;
    }

    private static string? Validate(string name, string value) => name switch
    {
        "room" or "name" when string.IsNullOrWhiteSpace(value) || value.Length > MaxNameLength || value.Any(char.IsControl) =>
            $"{name} {Wording.Quote(value)} must have 1-{MaxNameLength} characters, and no control characters",

        // Such a group holds the subscribers of a stored room, or the connections of a hub.
        "room" when GroupName.IsReserved(value) => $"room {Wording.Quote(value)} must not begin with $rooms/ or $hubs",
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

    private (string Id, string Line) FormatChatMessage(string room, string name, Dictionary<string, string> fields, string text, string? sentAt = null)
    {
        var id = fields.GetValueOrDefault("id") ?? Guid.NewGuid().ToString("N");
        var at = long.TryParse(sentAt, NumberStyles.None, CultureInfo.InvariantCulture, out var then) ? then : time.GetUtcNow().ToUnixTimeMilliseconds();
        return (id, Event(("event", "said"), ("room", room), ("name", name), ("id", id), ("at", at.ToString(CultureInfo.InvariantCulture)), ("text", text)));
    }

    private void Leave(IClient client, Membership? membership)
    {
        client.State = null;
        if (membership is null)
            return;
        _host.Groups.Remove(client, membership.Room);
        _host.SendToGroup(membership.Room, Event(("event", "left"), ("room", membership.Room), ("name", membership.Name)));
    }
}
