using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace ClusterActors.Store.Files;

/// <summary>
/// A checksummed format for small files: one JSON object with <c>format</c>, the content, and finally <c>sha256</c>, the
/// hash of the same object with an empty <c>sha256</c>. A file is valid only if writing its content again gives identical
/// bytes.
/// </summary>
internal static class SealedJson
{
    private const int Format = 1;
    private const string FormatName = "format";
    private const string SealName = "sha256";

    private static readonly JsonWriterOptions Options = new() { Indented = true, NewLine = "\n" };

    /// <summary>Serializes a file.</summary>
    /// <param name="writeMembers">Writes the content as members of the object.</param>
    public static byte[] Write(Action<Utf8JsonWriter> writeMembers) => Write(Format, writeMembers);

    /// <summary>Reads and validates a file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="read">Parses the content, or throws <see cref="FormatException"/>.</param>
    /// <param name="write">Serializes the whole file again.</param>
    public static Stored<T> Load<T>(DurableFile file, Func<JsonElement, T> read, Func<T, byte[]> write)
        where T : class => Load(file, read, write, Format);

    /// <summary>Serializes a file in a later format, which older versions refuse.</summary>
    internal static byte[] Write(int format, Action<Utf8JsonWriter> writeMembers)
    {
        ArgumentNullException.ThrowIfNull(writeMembers);
        return Write(format, writeMembers, Convert.ToHexStringLower(SHA256.HashData(Write(format, writeMembers, ""))));
    }

    /// <summary>Reads a file in any format up to <paramref name="newest"/>. <paramref name="write"/> must keep the format.</summary>
    internal static Stored<T> Load<T>(DurableFile file, Func<JsonElement, T> read, Func<T, byte[]> write, int newest)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(read);
        ArgumentNullException.ThrowIfNull(write);
        try
        {
            file.Settle();
            if (file.Read() is not { } bytes)
                return new Stored<T>.Missing();
            using var document = JsonDocument.Parse(bytes);
            var format = FormatOf(document.RootElement);
            if (format > newest && IsSealed(bytes))
            {
                var newer = new NewerFormatException(file.FilePath, $"its {FormatName} is {format}, but this version supports {newest}");
                return new Stored<T>.Damaged(newer.Message, true) { Newer = newer };
            }

            if (format < Format || format > newest)
                throw new FormatException($"its {FormatName} is {format}, but this version supports {newest}");
            var value = read(document.RootElement);
            return write(value).AsSpan().SequenceEqual(bytes)
                ? new Stored<T>.Found(value)
                : new Stored<T>.Damaged($"its {SealName} does not match its content: the file was edited or is corrupt", false);
        }
        catch (JsonException error)
        {
            return new Stored<T>.Damaged($"invalid JSON: line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}", false);
        }
        catch (Exception error) when (error is FormatException or InvalidDataException)
        {
            return new Stored<T>.Damaged(error.Message, false);
        }
        catch (InvalidOperationException)
        {
            // The JSON reader throws this for invalid UTF-8.
            return new Stored<T>.Damaged("it contains a string that is not UTF-8", false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // .NET also reports denied access for a directory in the file's place, which is damage.
            var obstacle = Directory.Exists(file.FilePath) ? null : FileObstacle.Of(file.FilePath, failure);
            return new Stored<T>.Damaged($"it cannot be read: {failure.Message}", true) { Obstacle = obstacle };
        }
    }

    internal static long FormatOf(JsonElement root) => root.ValueKind == JsonValueKind.Object
        ? root.Whole(FormatName, 0, int.MaxValue)
        : throw new FormatException("it is not a JSON object");

    /// <summary>Verifies the hash without parsing the format. The hash is the file's last string.</summary>
    private static bool IsSealed(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.LastIndexOf((byte)'"');
        var begin = end - (2 * SHA256.HashSizeInBytes);
        return begin > 0
            && Convert.ToHexStringLower(SHA256.HashData([.. bytes[..begin], .. bytes[end..]])) == Encoding.Latin1.GetString(bytes[begin..end]);
    }

    private static byte[] Write(int format, Action<Utf8JsonWriter> writeMembers, string seal)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, Options))
        {
            json.WriteStartObject();
            json.WriteNumber(FormatName, format);
            writeMembers(json);
            json.WriteString(SealName, seal);
            json.WriteEndObject();
        }

        bytes.WriteByte((byte)'\n');
        return bytes.ToArray();
    }
}

/// <summary>
/// Reads members of a JSON object strictly. A missing or invalid member throws a <see cref="FormatException"/> that names
/// it.
/// </summary>
internal static class JsonMembers
{
    /// <summary>Reads an integer.</summary>
    /// <param name="element">The object.</param>
    /// <param name="name">Name of the member.</param>
    /// <param name="min">The minimum value.</param>
    /// <param name="max">The maximum value.</param>
    /// <exception cref="FormatException">The member is missing or invalid.</exception>
    public static long Whole(this JsonElement element, string name, long min, long max) =>
        element.Member(name, JsonValueKind.Number).TryGetInt64(out var number) && number >= min && number <= max
            ? number
            : throw new FormatException($"{name} must be a whole number from {min} to {max}");

    /// <summary>Reads a string.</summary>
    /// <exception cref="FormatException">The member is missing or invalid.</exception>
    public static string Text(this JsonElement element, string name) => element.Member(name, JsonValueKind.String).GetString()!;

    /// <summary>Reads a boolean.</summary>
    /// <exception cref="FormatException">The member is missing or invalid.</exception>
    public static bool Flag(this JsonElement element, string name) => element.Find(name).ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw new FormatException($"{name} must be true or false"),
    };

    /// <summary>Reads the elements of an array.</summary>
    /// <exception cref="FormatException">The member is missing or invalid.</exception>
    public static IEnumerable<JsonElement> List(this JsonElement element, string name) => element.Member(name, JsonValueKind.Array).EnumerateArray();

    /// <summary>Reads a member. Returns <see langword="null"/> for a JSON <c>null</c>.</summary>
    /// <exception cref="FormatException">The member is missing.</exception>
    public static JsonElement? OrNull(this JsonElement element, string name) =>
        element.Find(name) is { ValueKind: not JsonValueKind.Null } member ? member : null;

    private static JsonElement Member(this JsonElement element, string name, JsonValueKind kind) =>
        element.Find(name) is { } member && member.ValueKind == kind ? member : throw new FormatException($"{name} must be a {kind}");

    private static JsonElement Find(this JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var member)
            ? member
            : throw new FormatException($"{name} is missing");
}

/// <summary>The result of loading a file.</summary>
/// <typeparam name="T">The type of its content.</typeparam>
internal closed record Stored<T>
    where T : class
{
    private Stored()
    {
    }

    /// <summary>Returns this result, unless a <see cref="FileObstacle"/> has prevented the read.</summary>
    /// <exception cref="IOException">Access is denied, or the process lacks descriptors or memory.</exception>
    internal Stored<T> ThrowIfObstructed() => this is Damaged { Obstacle: { } obstacle } ? throw obstacle : this;

    /// <summary>There is no file.</summary>
    public sealed record Missing : Stored<T>;

    /// <summary>The file exists but cannot be trusted.</summary>
    /// <param name="Reason">A human-readable reason.</param>
    /// <param name="IsUnreadable">True if it could not be read, which may be temporary. False if its content is invalid.</param>
    public sealed record Damaged(string Reason, bool IsUnreadable) : Stored<T>
    {
        /// <summary>Set if the file is intact but was written by a newer version.</summary>
        public NewerFormatException? Newer { get; init; }

        /// <summary>Set if a <see cref="FileObstacle"/> has prevented the read. The file may be intact.</summary>
        internal IOException? Obstacle { get; init; }
    }

    /// <summary>The file is valid and durable.</summary>
    /// <param name="Value">Its content.</param>
    public sealed record Found(T Value) : Stored<T>;
}

/// <summary>
/// A newer version of the program wrote a file in a format that this version does not support. The file is not damaged, so
/// it must not be moved, restored or overwritten.
/// </summary>
/// <param name="path">The file, or its directory if the file is unknown.</param>
/// <param name="reason">Describes the unsupported format.</param>
internal sealed class NewerFormatException(string path, string reason)
    : IOException(
        $"{path} was written by a newer version of this program, and this version is too old to read it. "
            + $"Nothing is damaged; start the newer version ({reason})");
