using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;

namespace ClusterActors.Protocol.Messages;

/// <summary>Selects clients for actions 12 and 13 (PROTOCOL.md section 4.12). A client must match every property that is set.</summary>
internal sealed record ClientFilter
{
    /// <summary>Every client.</summary>
    public static ClientFilter All { get; } = new();

    /// <summary>The connection id at the worker. Parameter <c>client</c>.</summary>
    public long? Id { get; init; }

    /// <summary>The client's IP address, without a port. Parameter <c>address</c>.</summary>
    public string? Address { get; init; }

    /// <summary>The user, as set by a token or the handler; see <see cref="CommandRequest.IsName"/>. Parameter <c>user</c>.</summary>
    public string? User { get; init; }

    /// <summary>Returns an error message, or <see langword="null"/> if the filter is valid.</summary>
    public string? WhyNot()
    {
        if (Id < 0)
            return $"client {Id} must be a whole number from 0 to {long.MaxValue}";
        if (Address is not null && !IPAddress.TryParse(Address, out _))
            return $"address {Wording.Quote(Address)} must be an IP address without a port";
        return User is null || CommandRequest.IsName(User)
            ? null
            : $"user {Wording.Quote(User)} must be {CommandRequest.NameForm}";
    }

    /// <summary>Formats the filter as command arguments: <c>42 --address 10.0.0.7 --user alice</c>.</summary>
    internal string ToWords() => string.Join(' ', ((string?[])
    [
        Id?.ToString(CultureInfo.InvariantCulture),
        Address is null ? null : $"--address {Address}",
        User is null ? null : $"--user {Wording.Name(User)}",
    ]).OfType<string>());
}

/// <summary>A client of a worker: an element of <c>clients</c> in the reply to action 12 (PROTOCOL.md section 4.12).</summary>
/// <param name="Id">The connection id, unique at this worker until it restarts.</param>
/// <param name="Address">The remote address and port: <c>10.0.0.7:50123</c>.</param>
/// <param name="Port">The client port that it connected to.</param>
/// <param name="SinceMs">The age of the connection in milliseconds.</param>
/// <param name="IsWebSocket">Whether it uses WebSocket.</param>
/// <param name="IsEncrypted">Whether the connection to the worker uses TLS. Behind a proxy, this describes the proxy's connection.</param>
internal sealed record ClientView(long Id, string Address, int Port, long SinceMs, bool IsWebSocket, bool IsEncrypted)
{
    /// <summary>The maximum length of <see cref="User"/> in characters. Longer names are truncated when written.</summary>
    public const int MaxUserLength = 128;

    /// <summary>The user, as set by a token or the handler; <see langword="null"/> if unknown.</summary>
    public string? User { get; init; }
}

/// <summary>A page of a worker's clients, newest first: the successful reply to action 12 (PROTOCOL.md section 4.12).</summary>
/// <param name="Count">The total number of matching clients.</param>
/// <param name="Clients">The clients on this page.</param>
/// <param name="HasMore">Whether older clients match. To get them, request the clients before the last one on this page.</param>
internal sealed record ClientPage(int Count, IReadOnlyList<ClientView> Clients, bool HasMore)
{
    /// <summary>The maximum page size.</summary>
    public const int MaxClients = 1000;

    /// <summary>The default page size.</summary>
    public const int UsualClients = 100;

    /// <summary>Converts the page to reply parameters.</summary>
    public IReadOnlyList<Parameter> ToValues() =>
    [
        new("count", Count.ToString(CultureInfo.InvariantCulture)),
        new("more", HasMore ? "1" : "0"),
        new("clients", JsonArrays.Write(Clients, ClientViewJson.Write)),
    ];

    /// <summary>Parses a reply to action 12.</summary>
    /// <param name="reply">A successful reply.</param>
    /// <param name="page">The page, on success.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(Reply reply, out ClientPage? page, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        page = null;
        IReadOnlyList<ClientView> clients = [];
        var values = new ReplyReader(reply);
        var (count, more, json) = (values.Whole("count", 0, int.MaxValue), values.Whole("more", 0, 1), values.Text("clients"));
        reason = values.Reason ?? JsonArrays.TryRead("clients", json, ClientViewJson.Read, out clients, MaxClients);
        if (reason is null)
            page = new ClientPage((int)count, clients, more == 1);
        return reason is null;
    }

    /// <summary>Returns the size of a client in the reply, in bytes.</summary>
    public static int SizeOf(ClientView client) => Encoding.UTF8.GetByteCount(JsonArrays.WriteObject(client, ClientViewJson.Write)) + 1;
}

/// <summary>A <see cref="ClientView"/> as an element of <c>clients</c> (PROTOCOL.md section 4.12).</summary>
internal static class ClientViewJson
{
    public static void Write(Utf8JsonWriter json, ClientView client)
    {
        json.WriteNumber("id"u8, client.Id);
        json.WriteString("address"u8, client.Address);
        if (client.User is { } user)
            json.WriteString("user"u8, Wording.Fitted(user, ClientView.MaxUserLength));
        json.WriteNumber("port"u8, client.Port);
        json.WriteNumber("since"u8, client.SinceMs);
        json.WriteBoolean("webSocket"u8, client.IsWebSocket);
        json.WriteBoolean("tls"u8, client.IsEncrypted);
    }

    public static ClientView Read(JsonObjectReader members)
    {
        var client = new ClientView(
            members.Whole("id", long.MaxValue, 0),
            members.Text("address"),
            (int)members.Whole("port", IPEndPoint.MaxPort, 0),
            members.Whole("since", long.MaxValue, 0),
            members.Flag("webSocket"),
            members.Flag("tls"))
        {
            User = members.TextIfAny("user"),
        };
        if (!IPEndPoint.TryParse(client.Address, out _))
            members.Refuse($"address {Wording.Quote(client.Address)} must be an IP address and a port");
        if (client.User is { } user && (user.Length > ClientView.MaxUserLength || user.Any(char.IsControl)))
            members.Refuse($"user must have at most {ClientView.MaxUserLength} characters, none of them a control character");
        return client;
    }
}
