using System.Text.Json;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Files;

/// <summary>
/// Stores a voter's registers in <c>&lt;dataDirectory&gt;/&lt;node&gt;/registers.json</c>. One file is enough because they
/// are small and rarely change. A crash leaves the old file or the new one, never a partial one. Every method blocks on disk
/// I/O.
/// </summary>
internal sealed class RegisterFile(string dataDirectory, string node)
{
    private const string Name = "registers.json";

    // Fits the maximum number of registers at their maximum length, with every character escaped.
    private const int MaxBytes = 256 * 1024 * 1024;

    private readonly DurableFile _file = new(NodeFolder.PathOf(dataDirectory, node, Name), MaxBytes);

    public string FilePath => _file.FilePath;

    public Stored<RegisterReplica> Load() => SealedJson.Load(_file, RegisterJson.Read, RegisterJson.Write);

    /// <summary>Writes the registers and returns when they are durable.</summary>
    /// <exception cref="IOException">The write failed. <see cref="Load"/> returns what the file contains now.</exception>
    /// <exception cref="UnauthorizedAccessException">Write access is denied.</exception>
    public void Save(RegisterReplica replica) => _file.Write(RegisterJson.Write(replica));

    /// <summary>Renames a damaged file to <c>registers.json.damaged-N</c> for inspection and returns the new path.</summary>
    /// <exception cref="IOException">The file is missing or could not be moved.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public string SetAside() => _file.SetAside();
}

/// <summary>The format of <c>registers.json</c>: every field of a <see cref="RegisterReplica"/>.</summary>
internal static class RegisterJson
{
    private const string Promised = "promised";
    private const string Whole = "whole";
    private const string WholeFor = "wholeFor";
    private const string Version = "version";
    private const string Hash = "hash";
    private const string Registers = "registers";
    private const string Name = "name";
    private const string Epoch = "epoch";
    private const string Revision = "revision";
    private const string Value = "value";

    public static byte[] Write(RegisterReplica replica) => SealedJson.Write(json =>
    {
        json.WriteNumber(Promised, replica.Promised);
        json.WriteNumber(Whole, replica.Whole);
        if (replica.WholeFor is { } set)
        {
            json.WriteStartObject(WholeFor);
            json.WriteNumber(Version, set.Version);
            json.WriteString(Hash, set.Hash);
            json.WriteEndObject();
        }
        else
        {
            json.WriteNull(WholeFor);
        }

        json.WriteStartArray(Registers);
        foreach (var register in replica.Registers.Values)
        {
            json.WriteStartObject();
            json.WriteString(Name, register.Name);
            json.WriteNumber(Epoch, register.Epoch);
            json.WriteNumber(Revision, register.Revision);
            json.WriteString(Value, register.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    /// <summary>Reads the registers.</summary>
    /// <exception cref="FormatException">The JSON does not contain valid registers.</exception>
    public static RegisterReplica Read(JsonElement root) => new()
    {
        Promised = root.Whole(Promised, 0, long.MaxValue),
        Whole = root.Whole(Whole, 0, long.MaxValue),
        WholeFor = root.OrNull(WholeFor) is { } set ? new VoterSetId(set.Whole(Version, 0, long.MaxValue), set.Text(Hash)) : null,
        Registers = RegisterReplica.NoRegisters.SetItems(
            root.List(Registers).Select(ReadRegister).Select(register => KeyValuePair.Create(register.Name, register))),
    };

    private static Register ReadRegister(JsonElement register) => new(
        register.Text(Name),
        register.Whole(Epoch, 0, long.MaxValue),
        register.Whole(Revision, 0, long.MaxValue),
        register.OrNull(Value) is null ? null : register.Text(Value));
}
