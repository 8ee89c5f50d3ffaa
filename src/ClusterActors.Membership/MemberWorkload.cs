using System.Globalization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership;

/// <summary>What a node runs in each of its membership systems: rooms, users' actors or both. Such a node is a host.</summary>
/// <param name="Roles">Additional Akka.Cluster roles.</param>
/// <param name="Defaults">Additional Akka settings. The user's settings override them.</param>
/// <param name="Start">Starts the actors in a new system, before it joins the cluster. May block and throw.</param>
internal sealed record MemberWorkload(IReadOnlyList<string> Roles, Config Defaults, Func<ActorSystem, Task> Start)
{
    /// <summary>Creates the system. Users' actors replace this, so that Akka.Hosting can add its settings.</summary>
    public Func<MemberSetup, ActorSystem> CreateSystem { get; init; } = static setup => setup.CreateSystem();

    /// <summary>Called when all actors of a system have started, those of the node too.</summary>
    public Action<ActorSystem>? Started { get; init; }

    /// <summary>Whether users' actors run here. Their messages may need the serializers that <see cref="RefusingSerializer"/> replaces.</summary>
    public bool HasUsersActors { get; init; }

    /// <summary>Adds another workload to the system that this one creates. It starts second, so it can see which of its names are taken.</summary>
    public MemberWorkload And(MemberWorkload other) => this with
    {
        Roles = [.. Roles, .. other.Roles],
        Defaults = Defaults.WithFallback(other.Defaults),
        Start = async system =>
        {
            await Start(system).ConfigureAwait(false);
            await other.Start(system).ConfigureAwait(false);
        },
    };
}

/// <summary>Everything that a membership system is created from.</summary>
/// <param name="Defaults">The node's defaults, to which the code of users' actors adds its settings.</param>
/// <param name="Merge">Returns the whole configuration, given the result of that code if there is any.</param>
/// <param name="Setups">Objects that Akka.NET's plug-ins look up.</param>
internal sealed record MemberSetup(Config Defaults, Func<Config?, Config> Merge, IReadOnlyList<Setup> Setups)
{
    public ActorSystem CreateSystem() =>
        ActorSystem.Create(MembershipSystem.Name, ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(Merge(null)), .. Setups]));
}

/// <summary>The Akka.Cluster roles that tell what a member can do.</summary>
internal static class MemberRoles
{
    /// <summary>The member runs rooms or users' actors.</summary>
    public const string Host = "fleet:host";

    /// <summary>The member is a worker that reports the activity of its hubs and rooms.</summary>
    public const string Activity = "fleet:activity";

    private const string MaxLeasePrefix = "fleet:max-lease-ms:";

    /// <summary>Returns the role of a member that relies on no lease that is longer than its <c>authority.lease</c> (M5).</summary>
    public static string OfMaxLease(TimeSpan lease) => FormattableString.Invariant($"{MaxLeasePrefix}{(long)LeaseState.DurationFor(lease).TotalMilliseconds}");

    /// <summary>Returns the longest lease that a member relies on; null if its roles name none.</summary>
    public static TimeSpan? MaxLeaseOf(IEnumerable<string> roles) =>
        roles.FirstOrDefault(role => role.StartsWith(MaxLeasePrefix, StringComparison.Ordinal)) is { } role
        && int.TryParse(role.AsSpan(MaxLeasePrefix.Length), CultureInfo.InvariantCulture, out var milliseconds)
            ? LeaseState.DurationFor(TimeSpan.FromMilliseconds(milliseconds))
            : null;

    /// <summary>Names a member by its address and its incarnation.</summary>
    public static string KeyOf(UniqueAddress member) => KeyOf(member.Address, member.Uid);

    /// <inheritdoc cref="KeyOf(UniqueAddress)"/>
    public static string KeyOf(Address address, long uid) => FormattableString.Invariant($"{address}#{uid}");
}
