using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>Derives the keys of calls. The hashes are stored, and all workers must agree on them, so they must never change.</summary>
internal static partial class KeyHashes
{
    private enum Subject : byte
    {
        Text = 0,
        Page = 1,
        Slot = 2,
        Stream = 3,
        Position = 4,
        NestedCall = 5,
        NestedSession = 6,
        Arguments = 7,
    }

    /// <summary>Returns the key for a text that the application has given. One of the form <c>command(PAGE,NUMBER,OLDEST)</c> has a session.</summary>
    public static CallKey Given(Caller caller, string text, SerializedCall call)
    {
        var command = Command().Match(text);
        var name = command.Success ? command.Groups["page"].Value : text;
        var id = Hash(command.Success ? Subject.Page : Subject.Text, writer =>
        {
            Write(writer, caller);
            writer.Write(name);
        });
        if (!command.Success)
            return new CallKey(KeyOrigin.Given, id, FingerprintOf(call), Session: null);
        var number = long.Parse(command.Groups["number"].ValueSpan, CultureInfo.InvariantCulture);
        var oldest = long.Parse(command.Groups["oldest"].ValueSpan, CultureInfo.InvariantCulture);
        return InSession(KeyOrigin.Given, new KeySession(id, number, Math.Min(oldest, number))) with { Fingerprint = FingerprintOf(call) };
    }

    public static bool IsCommand(string key) => Command().IsMatch(key);

    /// <summary>Returns what identifies a request each time that it runs, which its nested calls derive their keys from.</summary>
    public static CallKey Outer(RoomRequest request) => request.Body switch
    {
        { Envelope.Key: { } key } => key,
        OneWayRequest oneWay => OfStream(oneWay.Position, oldest: oneWay.Position.Sequence),
        _ => OfSlot(request.Id),
    };

    /// <summary>Returns what identifies a one-way call.</summary>
    /// <param name="position">Its first position.</param>
    /// <param name="oldest">No call of the stream with a lower sequence number will run again.</param>
    public static CallKey OfStream(CallPosition position, long oldest) =>
        InSession(KeyOrigin.OneWay, new KeySession(Hash(Subject.Stream, writer => writer.Write(position.Stream)), position.Sequence, oldest));

    /// <summary>Returns the key of a nested call.</summary>
    /// <param name="outer">The key of the outer call.</param>
    /// <param name="room">The room that runs the outer call.</param>
    /// <param name="caller">The caller of the nested call.</param>
    /// <param name="fingerprint">That of the nested call.</param>
    /// <param name="earlier">How many such calls the outer call has made to the same target before.</param>
    public static CallKey Nested(CallKey outer, RoomKey room, Caller caller, ulong fingerprint, int earlier)
    {
        var id = Hash(Subject.NestedCall, writer =>
        {
            writer.WriteUInt128(outer.Id);
            writer.Write(room.ToString());
            Write(writer, caller);
            writer.Write(fingerprint);
            writer.Write(earlier);
        });
        var session = outer.Session is null ? null : outer.Session with
        {
            Id = Hash(Subject.NestedSession, writer =>
            {
                writer.WriteUInt128(outer.Session.Id);
                writer.Write(room.ToString());
            }),
        };
        return new CallKey(outer.Origin == KeyOrigin.Given ? KeyOrigin.Inherited : outer.Origin, id, fingerprint, session);
    }

    /// <summary>Hashes the name and the arguments of a call.</summary>
    /// <remarks>
    /// It ignores the order of members, because that of a dictionary differs between processes. It also ignores members that are null,
    /// so that a release can add an optional argument.
    /// </remarks>
    public static ulong FingerprintOf(SerializedCall call) => (ulong)Hash(Subject.Arguments, writer =>
    {
        using var arguments = JsonDocument.Parse(call.Json, RawJson.Deep);
        writer.Write(call.Name);
        Write(writer, arguments.RootElement);
    });

    [GeneratedRegex(@"^command\((?<page>[0-9A-Za-z_-]{16,64}),(?<number>[0-9]{1,16}),(?<oldest>[0-9]{1,16})\)\z")]
    private static partial Regex Command();

    private static CallKey OfSlot(RoomCallId id)
    {
        var slot = Hash(Subject.Slot, writer =>
        {
            writer.Write(id.Caller);
            writer.Write(id.Slot);
        });
        return InSession(KeyOrigin.Attempts, new KeySession(slot, id.Sequence, id.Sequence));
    }

    private static CallKey InSession(KeyOrigin origin, KeySession session)
    {
        var id = Hash(Subject.Position, writer =>
        {
            writer.WriteUInt128(session.Id);
            writer.Write(session.Number);
        });
        return new CallKey(origin, id, Fingerprint: 0, session);
    }

    private static UInt128 Hash(Subject subject, Action<BinaryWriter> write)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(
            Binary.Write(writer =>
            {
                writer.Write((byte)subject);
                write(writer);
            }),
            hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    // A reference that names no caller shares its keys with the server, so that adding AsServer to a program changes no key.
    private static void Write(BinaryWriter writer, Caller caller)
    {
        writer.Write(caller.Kind == CallerKind.User);
        writer.Write(caller.User ?? "");
    }

    private static void Write(BinaryWriter writer, JsonElement value)
    {
        writer.Write((byte)value.ValueKind);
        if (value.ValueKind == JsonValueKind.Object)
        {
            var members = value.EnumerateObject().Where(member => member.Value.ValueKind != JsonValueKind.Null).ToList();
            writer.Write(members.Count);
            foreach (var member in members.OrderBy(member => member.Name, StringComparer.Ordinal))
            {
                writer.Write(member.Name);
                Write(writer, member.Value);
            }
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            writer.Write(value.GetArrayLength());
            foreach (var item in value.EnumerateArray())
                Write(writer, item);
        }
        else
        {
            var text = JsonMarshal.GetRawUtf8Value(value);
            writer.Write(text.Length);
            writer.Write(text);
        }
    }
}
