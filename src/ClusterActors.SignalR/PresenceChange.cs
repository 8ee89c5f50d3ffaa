using System.Runtime.Serialization;
using ClusterActors.Actors.Worker;

namespace ClusterActors.SignalR;

/// <summary>A change of a group's members, from <see cref="IHubPresence{THub}.WatchAsync"/>. A user can have several connections.</summary>
[DataContract]
public sealed class PresenceChange
{
    /// <summary>The connections that have joined.</summary>
    [DataMember]
    public IReadOnlyList<GroupMember> Joined { get; init; } = [];

    /// <summary>The connections that were removed, have closed, or were lost with their worker.</summary>
    [DataMember]
    public IReadOnlyList<GroupMember> Left { get; init; } = [];
}
