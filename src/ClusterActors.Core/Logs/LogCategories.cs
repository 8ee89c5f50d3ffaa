using System.Collections.Frozen;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core.Logs;

/// <summary>Users filter their logs by category, so a category keeps the namespace in which its type was released.</summary>
internal static class LogCategories
{
    // The key is a namespace, or a type that differs from its namespace.
    private static readonly FrozenDictionary<string, string> Released = new Dictionary<string, string>
    {
        ["ClusterActors.Backup.LocalStores"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Backup.LocalStores.DepartureActor"] = "ClusterActors.Actors.Backup.Custody",
        ["ClusterActors.Core.Certificates"] = "ClusterActors.Actors.Gateway.Certificates",
        ["ClusterActors.Core.Hosting"] = "ClusterActors.Actors.Hosting",
        ["ClusterActors.FleetStore.Inventory"] = "ClusterActors.Actors.Inventory",
        ["ClusterActors.FleetStore.Links"] = "ClusterActors.Actors.FleetStore",
        ["ClusterActors.FleetStore.Partitions"] = "ClusterActors.Actors.Backup.Partitions",
        ["ClusterActors.FleetStore.Placement"] = "ClusterActors.Actors.Backup.Planner",
        ["ClusterActors.FleetStore.Routing"] = "ClusterActors.Actors.FleetStore",
        ["ClusterActors.Gateway"] = "ClusterActors.Actors.Gateway",
        ["ClusterActors.Gateway.Hosting"] = "ClusterActors.Actors.Hosting",
        ["ClusterActors.Gateway.Links"] = "ClusterActors.Actors.Gateway.Links",
        ["ClusterActors.Gateway.Tokens"] = "ClusterActors.Actors.Gateway.Tokens",
        ["ClusterActors.Manager.Hosting"] = "ClusterActors.Actors.Hosting",
        ["ClusterActors.Manager.Leadership"] = "ClusterActors.Actors.Leadership",
        ["ClusterActors.Manager.Leadership.Files"] = "ClusterActors.Actors.Leadership.Files",
        ["ClusterActors.Manager.Leadership.Registers"] = "ClusterActors.Actors.Leadership.Registers",
        ["ClusterActors.Manager.Links"] = "ClusterActors.Actors.Gateway.Links",
        ["ClusterActors.Manager.Registry"] = "ClusterActors.Actors.Manager",
        ["ClusterActors.Membership"] = "ClusterActors.Actors.Membership",
        ["ClusterActors.Membership.Leases"] = "ClusterActors.Actors.Membership.Leases",
        ["ClusterActors.PostgreSql.Store"] = "ClusterActors.PostgreSql",
        ["ClusterActors.Replication.Disk"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Replication.Engine"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Replication.Failover"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Replication.Primaries"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Replication.Replicas"] = "ClusterActors.Actors.Backup",
        ["ClusterActors.Rooms"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Rooms.Alarms"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Rooms.Hosting"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Rooms.Lifecycle"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Rooms.Operations"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Rooms.Sharding"] = "ClusterActors.Actors.Rooms.Sharding",
        ["ClusterActors.Rooms.Storage"] = "ClusterActors.Actors.Rooms.Storage",
        ["ClusterActors.Rooms.Watching"] = "ClusterActors.Actors.Rooms",
        ["ClusterActors.Worker"] = "ClusterActors.Actors.Worker",
        ["ClusterActors.Worker.Clients"] = "ClusterActors.Actors.Gateway.Clients",
        ["ClusterActors.Worker.Clients.ReaderWriterActor"] = "ClusterActors.Actors.Gateway",
        ["ClusterActors.Worker.Commands"] = "ClusterActors.Actors.Worker.Commands",
        ["ClusterActors.Worker.Exchange"] = "ClusterActors.Actors.Exchange",
        ["ClusterActors.Worker.Groups"] = "ClusterActors.Actors.Groups",
        ["ClusterActors.Worker.Metrics.ManagerLoadActor"] = "ClusterActors.Actors.Metrics",
        ["ClusterActors.Worker.Threads"] = "ClusterActors.Actors.Worker.Threads",
        ["ClusterActors.Worker.Threads.ProcessorActor"] = "ClusterActors.Actors.Worker.Processors",
    }.ToFrozenDictionary();

    /// <summary>Returns the category of a type, or null if that is the type's own name.</summary>
    public static string? Of(Type type) => (Released.GetValueOrDefault(type.FullName ?? "") ?? Released.GetValueOrDefault(type.Namespace ?? "")) is { } released
        ? $"{released}.{type.Name.Split('`')[0]}"
        : null;

    /// <summary>Returns the category of a line that has no type of its own, and so has one of Akka's internals. Otherwise it returns null.</summary>
    /// <param name="type">The type that Akka gives the line.</param>
    /// <param name="source">Its source, such as <c>remoting (akka://cluster-actors)</c>.</param>
    public static string? OfUntyped(Type type, string source)
    {
        if (type.IsAssignableTo(typeof(ActorSystem)))
            return "ClusterActors.Actors.Node";
        return type != typeof(DummyClassForStringSources) ? null : source.Split(' ', '(')[0] switch
        {
            "remoting" => "ClusterActors.Actors.Membership.Remote",
            "membership" => "ClusterActors.Actors.Membership",
            "sharding" => "ClusterActors.Actors.Rooms.Sharding",
            "http" => "ClusterActors.Actors.Http",
            "worker" => "ClusterActors.Actors.Worker",
            _ => "ClusterActors.Actors.Akka",
        };
    }
}
