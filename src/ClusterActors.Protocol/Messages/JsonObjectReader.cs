using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads members of a JSON object by name and records the first error. Unknown members are ignored.</summary>
internal sealed class JsonObjectReader
{
    private readonly JsonElement _element;

    public JsonObjectReader(JsonElement element)
    {
        _element = element;
        if (element.ValueKind != JsonValueKind.Object)
            Reason = "it must be an object";
    }

    public string? Reason { get; private set; }

    /// <summary>All members, for callers that match the names themselves.</summary>
    public IEnumerable<JsonProperty> Members => _element.ValueKind == JsonValueKind.Object ? _element.EnumerateObject() : [];

    /// <summary>Reads a required string.</summary>
    public string Text(string name)
    {
        if (Find(name) is { ValueKind: JsonValueKind.String } member && TryGetText(member, out var text))
            return text;
        Refuse($"{name} must be a string");
        return "";
    }

    public string? TextIfAny(string name) => Find(name) is null ? null : Text(name);

    /// <summary>Reads a required name; see <see cref="CommandRequest.IsName"/>.</summary>
    public string Name(string name) => Check(name, Text(name), CommandRequest.IsName, CommandRequest.NameForm);

    public string? NameIfAny(string name) => Find(name) is null ? null : Name(name);

    /// <summary>Reads the required address of a cluster port.</summary>
    public string Address(string name) => Check(name, Text(name), ClusterAddress.IsValid, ClusterAddress.Form);

    public string? AddressIfAny(string name) => Find(name) is null ? null : Address(name);

    public long? OptionalInteger(string name, long max) => Find(name) is null ? null : Whole(name, max, 0);

    public bool? FlagIfAny(string name)
    {
        if (Find(name) is { ValueKind: not (JsonValueKind.True or JsonValueKind.False) })
            Refuse($"{name} must be true or false");
        return Find(name) is null ? null : Flag(name);
    }

    /// <summary>Reads an integer, or returns <paramref name="missing"/> if it is absent.</summary>
    public long Whole(string name, long max, long missing)
    {
        if (Find(name) is not { } member)
            return missing;
        if (member.ValueKind == JsonValueKind.Number && member.TryGetInt64(out var number) && number >= 0 && number <= max)
            return number;
        Refuse($"{name} must be a whole number from 0 to {max}");
        return missing;
    }

    public double? Number(string name)
    {
        if (Find(name) is not { } member)
            return null;
        if (member.ValueKind == JsonValueKind.Number && member.TryGetDouble(out var number))
            return number;
        Refuse($"{name} must be a number");
        return null;
    }

    /// <summary>Reads a Boolean; false if it is absent.</summary>
    public bool Flag(string name) => Find(name) is { ValueKind: JsonValueKind.True };

    /// <summary>Reads a required server state.</summary>
    public ServerState State(string name)
    {
        if (WireNames.Parse<ServerState>(Text(name)) is { } state)
            return state;
        Refuse($"{name} must be up, late, unreachable, draining or gone");
        return default;
    }

    /// <summary>Reads an Akka.Cluster member state; <see langword="null"/> if it is absent or only a newer manager knows it.</summary>
    public MemberState? Member(string name) =>
        Find(name) is { ValueKind: JsonValueKind.String } member && TryGetText(member, out var text) ? WireNames.Parse<MemberState>(text) : null;

    /// <summary>Reads an array of objects; empty if it is absent.</summary>
    public IReadOnlyList<T> Objects<T>(string name, Func<JsonObjectReader, T> readMembers, int maxCount)
    {
        if (Find(name) is not { } member)
            return [];
        if (JsonArrays.TryRead(name, member, readMembers, out var items, maxCount) is { } reason)
            Refuse(reason);
        return items;
    }

    /// <summary>Reads an array of strings; empty if it is absent. Elements beyond the limit are dropped.</summary>
    public IReadOnlyList<string> Texts(string name, int maxCount)
    {
        if (Find(name) is not { ValueKind: JsonValueKind.Array } member)
            return [];
        var texts = new List<string>();
        foreach (var element in member.EnumerateArray().Take(maxCount))
        {
            if (element.ValueKind == JsonValueKind.String && TryGetText(element, out var text))
                texts.Add(text);
        }

        return texts;
    }

    /// <summary>Records an error unless there is an earlier one.</summary>
    public void Refuse(string reason) => Reason ??= reason;

    // JSON can escape an unpaired surrogate, which is not valid text.
    private static bool TryGetText(JsonElement member, out string text)
    {
        try
        {
            text = member.GetString() ?? "";
            return true;
        }
        catch (InvalidOperationException)
        {
            text = "";
            return false;
        }
    }

    private JsonElement? Find(string name)
    {
        try
        {
            return _element.ValueKind == JsonValueKind.Object && _element.TryGetProperty(name, out var member) && member.ValueKind != JsonValueKind.Null
                ? member
                : null;
        }
        catch (InvalidOperationException)
        {
            // The search decodes the names that it compares.
            Refuse("the name of a member has half of a surrogate pair");
            return null;
        }
    }

    private string Check(string name, string text, Func<string, bool> isValid, string allowed)
    {
        if (!isValid(text))
            Refuse($"{name} {Wording.Quote(text)} must be {allowed}");
        return text;
    }
}

/// <summary>Arrays of objects as parameter values: <c>nodes</c>, <c>voters</c>, <c>origins</c> and <c>explain</c> (PROTOCOL.md section 4).</summary>
internal static class JsonArrays
{
    // Other scripts stay readable; & and + come out as \u escapes and so need no percent-encoding on top.
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.Create(UnicodeRanges.All) };

    // Produces output that needs no percent-encoding at all.
    private static readonly JsonWriterOptions ValueOptions = new() { Encoder = PlainInValues() };

    public static string Write<T>(IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Options))
            Write(json, items, writeMembers);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Writes an array of objects as the value of a parameter.</summary>
    public static void WriteValue<T>(IBufferWriter<byte> writer, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers)
    {
        using var json = new Utf8JsonWriter(writer, ValueOptions);
        Write(json, items, writeMembers);
    }

    /// <summary>Writes an array of objects as a value inside other JSON.</summary>
    public static void Write<T>(Utf8JsonWriter json, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers)
    {
        json.WriteStartArray();
        foreach (var item in items)
            WriteObject(json, item, writeMembers);
        json.WriteEndArray();
    }

    public static string WriteObject<T>(T item, Action<Utf8JsonWriter, T> writeMembers)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Options))
            WriteObject(json, item, writeMembers);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Reads an array of objects. Returns an error message if the array or an element is invalid.</summary>
    public static string? TryRead<T>(
        string name, string text, Func<JsonObjectReader, T> readMembers, out IReadOnlyList<T> items, int maxCount = int.MaxValue)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return TryRead(name, document.RootElement, readMembers, out items, maxCount);
        }
        catch (JsonException e)
        {
            items = [];
            return $"{name} is not valid JSON: {Wording.WithoutControls(e.Message)}";
        }
    }

    /// <summary>Reads an array that is nested in other JSON.</summary>
    public static string? TryRead<T>(
        string name, JsonElement array, Func<JsonObjectReader, T> readMembers, out IReadOnlyList<T> items, int maxCount)
    {
        var list = new List<T>();
        items = list;
        if (array.ValueKind != JsonValueKind.Array)
            return $"{name} must be a JSON array";
        if (array.GetArrayLength() > maxCount)
            return $"{name} must have at most {maxCount} elements";
        foreach (var element in array.EnumerateArray())
        {
            var members = new JsonObjectReader(element);
            var item = readMembers(members);
            if (members.Reason is not null)
                return $"{name}[{list.Count}]: {members.Reason}";
            list.Add(item);
        }

        return null;
    }

    private static JavaScriptEncoder PlainInValues()
    {
        var settings = new TextEncoderSettings(UnicodeRanges.All);
        settings.ForbidCharacters('=', '%');
        return JavaScriptEncoder.Create(settings);
    }

    private static void WriteObject<T>(Utf8JsonWriter json, T item, Action<Utf8JsonWriter, T> writeMembers)
    {
        json.WriteStartObject();
        writeMembers(json, item);
        json.WriteEndObject();
    }
}

/// <summary>Writes members of a JSON object. The methods named <c>WriteIfAny</c> omit a member that is null.</summary>
internal static class JsonWriting
{
    public static void WriteIfAny(this Utf8JsonWriter json, ReadOnlySpan<byte> name, string? text)
    {
        if (text is not null)
            json.WriteString(name, text);
    }

    public static void WriteIfAny(this Utf8JsonWriter json, ReadOnlySpan<byte> name, long? number)
    {
        if (number is { } value)
            json.WriteNumber(name, value);
    }

    public static void WriteTexts(this Utf8JsonWriter json, ReadOnlySpan<byte> name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    public static void WriteObjects<T>(this Utf8JsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers)
    {
        json.WritePropertyName(name);
        JsonArrays.Write(json, items, writeMembers);
    }
}
