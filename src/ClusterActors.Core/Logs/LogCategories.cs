using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core.Logs;

/// <summary>Users filter their logs by category. The categories of all actors begin with <c>ClusterActors.Actors</c>, and then name the duty.</summary>
internal static class LogCategories
{
    private const string Product = "ClusterActors.";
    private const string Prefix = "ClusterActors.Actors.";

    /// <summary>Returns the category of a type, or null if that is the type's own name.</summary>
    public static string? Of(Type type) =>
        type.Namespace is { } name && name.StartsWith(Product, StringComparison.Ordinal) && !$"{name}.".StartsWith(Prefix, StringComparison.Ordinal)
            ? $"{Prefix}{name[Product.Length..]}.{type.Name.Split('`')[0]}"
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
