using System.ComponentModel;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Serves the leader's view of all data.</summary>
internal sealed class DataEndpoint(ManagerPool managers)
{
    public void Map(IEndpointRouteBuilder routes, CancellationToken stop) => routes.MapQuery<DataJson>(
        "/api/v1/data",
        new("getData", "Lists all partitions and local stores with their replicas and problems, and the workers that hold them."),
        async context => await AskAsync(stop).WaitAsync(context.RequestAborted));

    private async Task<DataJson> AskAsync(CancellationToken stop)
    {
        if (managers.Standalone is not null)
            return DataJson.Of(managers.AddOwnStore(ReportedData.Of(await managers.ViewAsync(events: 0, stop)))) with { Partial = true };
        var reply = await managers.Data.AskAsync(managers).WaitAsync(stop);
        return DataJson.Of(reply.View ?? throw reply.Failure!);
    }
}

internal sealed record DataJson(
    [Description("Node id of the leader, or with partial of the server that replied.")] string Leader,
    [Description("Whether all workers have had time to report to this leader.")] bool Settled,
    [Description("Id of the fleet store, once it has been used.")] string? StoreId,
    [Description("When the last backup of the whole fleet was completed, as Unix time in milliseconds.")] long? LastBackup,
    WireArray Partitions,
    WireArray LocalStores,
    WireArray Workers,
    [Description("True from a standalone server, which knows neither lost stores nor the last backup.")]
    bool? Partial = null,
    [Description("The schema in PostgreSQL that has the fleet store and the rooms. Such a fleet has no partitions.")] string? Schema = null,
    [Description("Why the server that replied cannot use that database.")] string? DatabaseProblem = null,
    [Description("Why the only voter creates no store yet, and the remedies.")] string? FoundingProblem = null,
    [Description("The lost workers that an operator has decommissioned.")] string[]? Dismissed = null)
{
    public static DataJson Of(DataView view)
    {
        var wire = JsonElement.Parse(view.ToJson());
        return new(
            view.Leader, view.IsSettled, view.StoreId, view.LastBackupAt?.ToUnixTimeMilliseconds(), Copy("partitions"), Copy("localStores"), Copy("workers"))
        {
            Schema = view.Schema,
            DatabaseProblem = view.DatabaseProblem,
            FoundingProblem = view.FoundingProblem,
            Dismissed = view.Dismissed.Count > 0 ? [.. view.Dismissed] : null,
        };

        WireArray Copy(string name) => new(wire.GetProperty(name).GetRawText());
    }
}
