using System.CommandLine;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>locate KEY</c>: names the partition of a key, its primary and its replicas (action 75).</summary>
internal static class LocateCommand
{
    public static Command Create(OperatorConsole console)
    {
        var key = new Argument<string>("KEY") { Description = "A key of the fleet store. It does not have to exist." };
        key.Validators.Add(result =>
        {
            if (Encoding.UTF8.GetByteCount(result.Tokens[0].Value) is (0 or > DataLimits.MaxKeyBytes) and var bytes)
                result.AddError($"KEY has {bytes} bytes; it must have 1 to {DataLimits.MaxKeyBytes}.");
        });
        var command = new Command("locate", "Show the partition of a key in the fleet store, with its primary and replicas.") { key };
        return command.Runs(console, async call =>
        {
            var (text, data) = (call.Get(key)!, await call.Client.DataAsync(call.Cancellation));
            if (data.PartitionCount == 0)
            {
                return console.Fail(data.Schema is { } schema
                    ? $"The fleet store has no partitions. Every key is in PostgreSQL, in the schema {schema}."
                    : "The fleet store has no partitions yet. They are created at its first use.");
            }

            var number = FleetPartitions.Of(Encoding.UTF8.GetBytes(text), data.PartitionCount);
            foreach (var line in call.IsJson ? [Json(text, number, data)] : Lines(data.Partitions[number], data))
                console.WriteLine(line);
            return ExitCodes.Success;
        });
    }

    private static string Json(string key, int number, DataView data) => ReplyJson.Write(json =>
    {
        json.WriteString("key", key);
        json.WriteNumber("partition", number);
        ReplyJson.WriteMembers(json, data.Partitions[number].ToJson());
    });

    private static IEnumerable<string> Lines(StoreView partition, DataView data)
    {
        yield return $"partition  {partition.Name} of {data.PartitionCount}, {partition.State.ToWord()}";
        yield return $"primary    {(partition.Primary is { } primary ? Worker(primary, data) : "none")}";
        foreach (var replica in partition.Replicas)
            yield return $"replica    {Worker(replica.Node, data)}, {(replica.Counts ? "in sync" : "not in sync")}";
        if (FleetData.NoteOf(partition) is { } note)
            yield return note;
    }

    private static string Worker(string node, DataView data) => data.Workers.FirstOrDefault(worker => worker.Node == node) switch
    {
        { IsLive: true, Address: { } address } => $"{node} at {address}",
        { IsLive: true } => node,
        _ => $"{node} (offline)",
    };
}
