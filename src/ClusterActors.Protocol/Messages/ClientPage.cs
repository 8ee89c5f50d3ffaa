using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;

namespace ClusterActors.Protocol.Messages;

/// <summary>Selects clients for actions 12 and 13 (PROTOCOL.md section 4.12). A client must match every property that is set.</summary>
[EditorBrowsable(Never)]
public sealed record ClientFilter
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
            : $"user {Wording.Quote(User)} must be 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters";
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
[EditorBrowsable(Never)]
public sealed record ClientView(long Id, string Address, int Port, long SinceMs, bool IsWebSocket, bool IsEncrypted)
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
[EditorBrowsable(Never)]
public sealed record ClientPage(int Count, IReadOnlyList<ClientView> Clients, bool HasMore)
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
            json.WriteString("user"u8, Sanitize(user));
        json.WriteNumber("port"u8, client.Port);
        json.WriteNumber("since"u8, client.SinceMs);
        json.WriteBoolean("webSocket"u8, client.IsWebSocket);
        json.WriteBoolean("tls"u8, client.IsEncrypted);
    }

    public static ClientView? Read(JsonObjectReader members)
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
        return members.Reason is null ? client : null;
    }

    private static string Sanitize(string user)
    {
        const string Gap = "...";
        var plain = Wording.WithoutControls(user);
        return plain.Length <= ClientView.MaxUserLength ? plain : Wording.Shortened(plain, ClientView.MaxUserLength - Gap.Length);
    }
}

/// <summary>Reads the parameters specific to actions 12 and 13 (PROTOCOL.md section 4.12).</summary>
internal ref struct ClientCommandReader
{
    private long? _client;
    private string? _address;
    private string? _user;
    private long? _before;
    private int? _pageSize;
    private string? _reason;

    private readonly ClientFilter Filter => new() { Id = _client, Address = _address, User = _user };

    /// <summary>Whether either action has this parameter.</summary>
    public static bool Knows(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("client"u8) || name.SequenceEqual("address"u8) || name.SequenceEqual("user"u8)
        || name.SequenceEqual("before"u8) || name.SequenceEqual("most"u8) || name.SequenceEqual("reason"u8);

    /// <summary>Reads a parameter. Returns an error message if it is invalid.</summary>
    public string? Take(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name switch
    {
        _ when name.SequenceEqual("client"u8) => TakeId("client", value, ref _client),
        _ when name.SequenceEqual("before"u8) => TakeId("before", value, ref _before),
        _ when name.SequenceEqual("address"u8) => CommandReader.TakeName("address", value, ref _address) ?? Filter.WhyNot(),
        _ when name.SequenceEqual("user"u8) => CommandReader.TakeName("user", value, ref _user),
        _ when name.SequenceEqual("reason"u8) => TakeReason(value),
        _ => CommandReader.TakeNumber("most", value, 1, ref _pageSize)
            ?? (_pageSize > ClientPage.MaxClients ? $"most {_pageSize} must be a whole number from 1 to {ClientPage.MaxClients}" : null),
    };

    /// <summary>Returns the command, or <see langword="null"/> if a parameter is missing.</summary>
    public readonly ServerCommand? Build(long action) => action switch
    {
        12 => new ServerCommand.ListClients(Filter, _before, _pageSize ?? ClientPage.UsualClients),
        _ when Filter == ClientFilter.All => null,
        _ => new ServerCommand.Disconnect(Filter, _reason),
    };

    private static string? TakeId(string name, ReadOnlySpan<byte> value, ref long? target)
    {
        if (!NumberReading.TryReadWhole(CommandReader.Plain(value), long.MaxValue, out var number))
            return $"{name} {Wording.Quote(value)} must be a whole number from 0 to {long.MaxValue}";
        target = number;
        return null;
    }

    private string? TakeReason(ReadOnlySpan<byte> value) =>
        CommandReader.TakeName("reason", value, ref _reason) is null && ServerCommand.Disconnect.IsReason(_reason!)
            ? null
            : $"reason {Wording.Quote(value)} must be 1-{ServerCommand.Disconnect.MaxReasonBytes} bytes of UTF-8 without control characters";
}

/// <summary>Writes the parameters specific to actions 12 and 13 (PROTOCOL.md section 4.12).</summary>
internal static class ClientCommandWriter
{
    public static void Write(ref ParameterWriter parameters, ServerCommand.ListClients list)
    {
        WriteFilter(ref parameters, list.Which);
        if (list.Before is { } before)
            parameters.Add("before"u8, before);
        parameters.Add("most"u8, list.Most);
    }

    public static void Write(ref ParameterWriter parameters, ServerCommand.Disconnect disconnect)
    {
        WriteFilter(ref parameters, disconnect.Which);
        if (disconnect.Reason is { } reason)
            parameters.Add("reason"u8, reason);
    }

    private static void WriteFilter(ref ParameterWriter parameters, ClientFilter which)
    {
        if (which.Id is { } id)
            parameters.Add("client"u8, id);
        if (which.Address is { } address)
            parameters.Add("address"u8, address);
        if (which.User is { } user)
            parameters.Add("user"u8, user);
    }
}
