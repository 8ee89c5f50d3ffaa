using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Web.Api;

/// <summary>A message from a backend: <c>{"user":"ann","text":"hello"}</c>. A misspelled field is an error.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PushBody(
    [Description("Sends to all connections of this user. Specify one of user, group, connection and everyone.")] Input<string> User,
    [Description("Sends to the members of this group.")] Input<string> Group,
    [Description("Sends to the connection with this id.")] Input<string> Connection,
    [Description("Sends to all clients, or to all clients of the hub.")] Input<bool?> Everyone,
    [Description("A text message. Specify one of text, json, base64 and hub.")] Input<string> Text,
    [Description("Any JSON value but null, which is sent as a text message.")] Input<JsonElement?> Json,
    [Description("A binary message.")] Input<string> Base64,
    [Description("Path of a SignalR hub, such as /auction. Requires method.")] Input<string> Hub,
    [Description("The method to call on the hub's clients.")] Input<string> Method,
    [Description("The array of the method's arguments. By default there are none.")] Input<JsonElement?> Arguments,
    [Description("Ids of connections to leave out.")] Input<string[]> Except,
    [Description("The id under which the group's history stores the message.")] Input<string> KeepAs)
{
    public PushRequest ToRequest()
    {
        var (text, base64, hub) = (Text.Optional(), Base64.Optional(), Hub.Optional());
        if (new object?[] { text, Json.Value, base64, hub }.Count(content => content is not null) != 1)
            throw new ArgumentException("Specify exactly one of text, json, base64 and hub.");
        if (Arguments.Value is { } arguments && (hub is null || arguments.ValueKind != JsonValueKind.Array))
            throw Input.Invalid(nameof(Arguments), "an array, together with hub and method");
        return new PushRequest(PushAction.Send)
        {
            User = User.Optional(),
            Group = Group.Optional(),
            Connection = Connection.Optional(),
            Everyone = Everyone.IsSet(),
            Hub = hub,
            Method = Method.Optional(),
            Except = Except.IsInvalid || Except.Value?.Contains(null) == true
                ? throw Input.Invalid(nameof(Except), "an array of connection ids")
                : Except.Value,
            KeepAs = KeepAs.Optional(),
            IsText = base64 is null,
            Payload = base64 is not null ? Decode(base64)
                : (Json.Value ?? Arguments.Value) is { } json ? JsonMarshal.GetRawUtf8Value(json).ToArray()
                : Encoding.UTF8.GetBytes(text ?? "[]"),
        };
    }

    private static byte[] Decode(string base64) =>
        System.Buffers.Text.Base64.IsValid(base64)
            ? Convert.FromBase64String(base64)
            : throw Input.Invalid(nameof(Base64), "base64 with padding (RFC 4648 section 4)");
}

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PushDisconnectBody(
    [Description("Disconnects all connections of this user. Specify one of user and connection.")] Input<string> User,
    [Description("Disconnects the connection with this id.")] Input<string> Connection,
    [Description("The reason that the clients receive, up to 123 bytes.")] Input<string> Reason)
{
    public PushRequest ToRequest() => new(PushAction.Disconnect) { User = User.Optional(), Connection = Connection.Optional(), Reason = Reason.Optional() };
}
