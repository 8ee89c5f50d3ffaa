using System.Text.Json;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Protocol.Inventory;

/// <summary>The JSON form of a <see cref="DataView"/> (PROTOCOL.md section 4.15). Unknown members are ignored.</summary>
internal static class DataViewJson
{
    private const int MaxItems = 1_000_000;
    private const int MaxReplicas = 32;

    public static void Write(Utf8JsonWriter json, DataView view)
    {
        json.WriteString("leader"u8, view.Leader);
        json.WriteBoolean("settled"u8, view.IsSettled);
        WriteText(json, "storeId"u8, view.StoreId);
        WriteText(json, "schema"u8, view.Schema);
        WriteText(json, "databaseProblem"u8, view.DatabaseProblem);
        WriteText(json, "foundingProblem"u8, view.FoundingProblem);
        WriteNumber(json, "lastBackup"u8, view.LastBackupAt?.ToUnixTimeMilliseconds());
        json.WriteObjects("partitions"u8, view.Partitions, WriteStore);
        json.WriteObjects("localStores"u8, view.LocalStores, WriteStore);
        json.WriteObjects("workers"u8, view.Workers, WriteWorker);
        if (view.Dismissed.Count > 0)
            json.WriteTexts("dismissed"u8, view.Dismissed);
    }

    public static DataView Read(JsonObjectReader members) => new(members.Text("leader"))
    {
        IsSettled = members.FlagIfAny("settled") ?? false,
        StoreId = members.TextIfAny("storeId"),
        Schema = members.TextIfAny("schema"),
        DatabaseProblem = members.TextIfAny("databaseProblem"),
        FoundingProblem = members.TextIfAny("foundingProblem"),
        LastBackupAt = members.OptionalInteger("lastBackup", DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()) is { } time
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : null,
        Partitions = members.Objects("partitions", ReadStore, FleetPartitions.MaxCount),
        LocalStores = members.Objects("localStores", ReadStore, MaxItems),
        Workers = members.Objects("workers", ReadWorker, MaxItems),
        Dismissed = members.Texts("dismissed", MaxItems),
    };

    public static void WriteStore(Utf8JsonWriter json, StoreView store)
    {
        json.WriteString("name"u8, store.Name);
        json.WriteString("state"u8, store.State.ToWord());
        json.WriteBoolean("served"u8, store.IsServed);
        WriteText(json, "primary"u8, store.Primary);
        if (store.IsInCustody)
            json.WriteBoolean("custody"u8, true);
        if (store.Acks is { } acks)
            json.WriteString("acks"u8, DataWireNames.Of(acks));
        json.WriteNumber("needed"u8, store.Needed);
        json.WriteNumber("wanted"u8, store.Wanted);
        WriteNumber(json, "sequence"u8, store.Sequence);
        WriteNumber(json, "scrubbed"u8, store.ScrubbedMs);
        WriteNumber(json, "repaired"u8, store.Repaired);
        WriteNumber(json, "done"u8, store.ProgressDone);
        json.WriteObjects("replicas"u8, store.Replicas, OriginViewJson.WriteReplica);
        WriteText(json, "move"u8, store.Move);
        WriteText(json, "problem"u8, store.Problem);
        WriteText(json, "action"u8, store.Action);
    }

    private static StoreView ReadStore(JsonObjectReader members) => new(members.Text("name"), OriginStateWords.FromWord(members.Text("state")))
    {
        Primary = members.TextIfAny("primary"),
        IsInCustody = members.FlagIfAny("custody") ?? false,
        Acks = WireNames.Parse<AckLevel>(members.TextIfAny("acks")),
        Needed = (int)members.Whole("needed", int.MaxValue, 0),
        Wanted = (int)members.Whole("wanted", int.MaxValue, 0),
        Sequence = members.OptionalInteger("sequence", long.MaxValue),
        ScrubbedMs = members.OptionalInteger("scrubbed", long.MaxValue),
        Repaired = (int?)members.OptionalInteger("repaired", int.MaxValue),
        ProgressDone = members.OptionalInteger("done", long.MaxValue),
        Replicas = members.Objects("replicas", OriginViewJson.ReadReplica, MaxReplicas),
        Move = members.TextIfAny("move"),
        Problem = members.TextIfAny("problem"),
        Action = members.TextIfAny("action"),
    };

    private static void WriteWorker(Utf8JsonWriter json, DataWorkerView worker)
    {
        json.WriteString("node"u8, worker.Node);
        WriteText(json, "address"u8, worker.Address);
        json.WriteBoolean("live"u8, worker.IsLive);
        json.WriteBoolean("leaving"u8, worker.IsLeaving);
        if (worker.IsCshBBrain)
            json.WriteBoolean("java"u8, true);
        WriteNumber(json, "freeBytes"u8, worker.FreeBytes);
    }

    private static DataWorkerView ReadWorker(JsonObjectReader members) => new(members.Text("node"))
    {
        Address = members.TextIfAny("address"),
        IsLive = members.FlagIfAny("live") ?? false,
        IsLeaving = members.FlagIfAny("leaving") ?? false,
        IsCshBBrain = members.FlagIfAny("java") ?? false,
        FreeBytes = members.OptionalInteger("freeBytes", long.MaxValue),
    };

    private static void WriteText(Utf8JsonWriter json, ReadOnlySpan<byte> name, string? text)
    {
        if (!string.IsNullOrEmpty(text))
            json.WriteString(name, text);
    }

    private static void WriteNumber(Utf8JsonWriter json, ReadOnlySpan<byte> name, long? number)
    {
        if (number is >= 0 and var value)
            json.WriteNumber(name, value);
    }
}
