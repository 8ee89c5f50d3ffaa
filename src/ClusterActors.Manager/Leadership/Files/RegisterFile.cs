using System.Text.Json;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Files;

/// <summary>
/// Stores a voter's registers in <c>&lt;dataDirectory&gt;/&lt;node&gt;/registers.json</c>. One file is enough because they
/// are small and rarely change.
/// </summary>
internal sealed class RegisterFile(string dataDirectory, string node)
    : SealedFile<RegisterReplica>(NodeFolder.PathOf(dataDirectory, node, "registers.json"), MaxBytes, RegisterJson.Read, RegisterJson.Write)
{
    // Fits the maximum number of registers at their maximum length, with every character escaped.
    private const int MaxBytes = 256 * 1024 * 1024;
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
