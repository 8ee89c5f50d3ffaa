using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>
/// Action 80: asks any server about the rooms of its fleet (PROTOCOL.md section 4.16). Without parameters, it asks only for
/// the counts. The reply is <see cref="RoomsView"/>.
/// </summary>
internal sealed record RoomsRequest : Message
{
    /// <summary>The maximum of <see cref="Count"/>.</summary>
    public const int MaxCount = 500;

    internal const int Action = 80;
    internal const string Retry = "retry";
    internal const string Drop = "drop";
    internal const string TypeLetters = "a room type has only ASCII letters, digits, dots, hyphens and underscores";
    internal const int MaxIdBytes = 256;

    private const int MaxTypeBytes = 64;

    /// <summary>Parameter <c>type</c>: selects one room type.</summary>
    public string? Type { get; init; }

    /// <summary>Parameter <c>id</c>: asks where this room runs and what it has stored. Requires <see cref="Type"/>.</summary>
    public string? Id { get; init; }

    /// <summary>Parameter <c>table</c>: asks for a page of that table's rows instead. Requires <see cref="Id"/> and <see cref="Count"/>.</summary>
    public string? Table { get; init; }

    /// <summary>Parameter <c>count</c>: how many running rooms or rows to list.</summary>
    public int Count { get; init; }

    /// <summary>
    /// Parameter <c>prefix</c>, which may be empty: lists only the running rooms whose id begins with it, and also a page of such stored
    /// rooms. Requires <see cref="Type"/>.
    /// </summary>
    public string? Prefix { get; init; }

    /// <summary>Parameter <c>node</c>: the worker that reads or deletes in the store. The default for reading is the oldest.</summary>
    public string? Node { get; init; }

    /// <summary>
    /// Parameter <c>delete</c>: deletes the room <see cref="Id"/> or, without one, a page of the rooms of <see cref="Type"/>. Requires
    /// <see cref="Node"/>.
    /// </summary>
    public bool Deletes { get; init; }

    /// <summary>Parameter <c>after</c>: the <c>Next</c> of the previous page of deleted rooms, saved rooms or rows.</summary>
    public string? After { get; init; }

    /// <summary>Parameter <c>by</c>: the caller's name for the audit log.</summary>
    public string? By { get; init; }

    /// <summary>Whether the request deletes rooms or its reply contains ids or state, which is for operators only.</summary>
    public bool RevealsRooms => Id is not null || Prefix is not null || Count > 0 || Deletes;

    /// <summary>Parameter <c>resolve</c>: retries or drops the one-way calls that the room <see cref="Id"/> has set aside.</summary>
    internal string? Resolve { get; init; }

    /// <summary>Parameter <c>key</c>: selects one of those calls.</summary>
    internal string? Key { get; init; }

    /// <summary>Parameter <c>confirm</c>: also retries the calls that would repeat what their calls to other rooms have done.</summary>
    internal bool IsConfirmed { get; init; }

    /// <summary>Returns why the request is invalid, or null.</summary>
    public string? WhyNot() => this switch
    {
        { Type: { } type } when !IsName(type, MaxTypeBytes) => $"a room type must have 1 to {MaxTypeBytes} bytes and no control characters",
        { Id: { } id } when !IsName(id, MaxIdBytes) => $"a room id must have 1 to {MaxIdBytes} bytes and no control characters",
        { Id: not null, Type: null } => "a room id needs a room type",
        { Prefix: { Length: > 0 } prefix } when !IsName(prefix, MaxIdBytes) => $"a prefix must have at most {MaxIdBytes} bytes and no control characters",
        { Prefix: not null } when Type is null || Id is not null || Deletes => "a prefix needs a room type, and excludes id and delete",
        { Table: { } table } when !IsName(table, MaxTypeBytes) => $"the name of a table must have 1 to {MaxTypeBytes} bytes and no control characters",
        { Table: not null } when Id is null || Count == 0 || Deletes || Resolve is not null => "a table needs id and count, and excludes delete and resolve",
        { After: { } after } when !IsName(after, MaxIdBytes) => $"after must be an id or a key of 1 to {MaxIdBytes} bytes without control characters",
        { Node: { } node } when !CommandRequest.IsName(node) => $"node must have 1 to {CommandRequest.MaxNameBytes} bytes and no control characters",
        { By: { } by } when !CommandRequest.IsName(by) => $"by must have 1 to {CommandRequest.MaxNameBytes} bytes and no control characters",
        { Deletes: true, Type: null } or { Deletes: true, Node: null } => "delete needs a room type and a node",
        { Resolve: not (null or Retry or Drop) } => $"resolve must be {Retry} or {Drop}",
        { Resolve: not null } when Id is null || Deletes => "resolve needs a room type and an id, and excludes delete",
        { Key: { } key } when key.Length != 16 || !key.All(char.IsAsciiHexDigitLower) => "the key of a call has 16 hexadecimal digits in lower case",
        { Type: { } type } when (Deletes || Resolve is not null) && !HasTypeLetters(type) => TypeLetters,
        { Count: < 0 or > MaxCount } => $"count must be a whole number from 0 to {MaxCount}",
        _ => null,
    };

    internal static Message? Read(ref RequestReader given)
    {
        // A malformed value is replaced by one that WhyNot refuses.
        var request = new RoomsRequest
        {
            Type = given.Text("type", notUtf8: ""),
            Id = given.Text("id", notUtf8: ""),
            Table = given.Text("table", notUtf8: ""),
            Prefix = given.Text("prefix", notUtf8: "\0"),
            Count = !given.TryFind("count", out var digits) ? 0
                : int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : -1,
            Node = given.Text("node", notUtf8: ""),
            After = given.Text("after", notUtf8: ""),
            By = given.Text("by", notUtf8: ""),
            Resolve = given.Text("resolve", notUtf8: ""),
            Key = given.Text("key", notUtf8: ""),
            IsConfirmed = given.Flag("confirm") ?? false,
            Deletes = given.Flag("delete") ?? false,
        };
        return request.WhyNot() is { } wrong ? given.Refuse(wrong) : request;
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.AddIfAny("type"u8, Type);
        parameters.AddIfAny("id"u8, Id);
        parameters.AddIfAny("table"u8, Table);
        parameters.AddIfAny("prefix"u8, Prefix);
        if (Count > 0)
            parameters.Add("count"u8, Count);
        parameters.AddIfAny("node"u8, Node);
        if (Deletes)
            parameters.Add("delete"u8, "1");
        parameters.AddIfAny("after"u8, After);
        parameters.AddIfAny("resolve"u8, Resolve);
        parameters.AddIfAny("key"u8, Key);
        if (IsConfirmed)
            parameters.Add("confirm"u8, "1");
        parameters.AddIfAny("by"u8, By);
    }

    internal static bool HasTypeLetters(string type) => type.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    internal static bool IsName(string text, int maxBytes) => text.Length > 0 && Encoding.UTF8.GetByteCount(text) <= maxBytes && !text.Any(char.IsControl);
}
