using System.Security.Claims;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Stands in for a context while a message for its client can be held. SignalR writes nothing after an abort, and reports it too late.</summary>
/// <param name="inner">SignalR's context, to which this one is equal.</param>
/// <param name="beforeAbort">Writes the held messages.</param>
internal sealed class AbortObserver(HubCallerContext inner, Action beforeAbort) : HubCallerContext
{
    public override string ConnectionId => inner.ConnectionId;

    public override string? UserIdentifier => inner.UserIdentifier;

    public override ClaimsPrincipal? User => inner.User;

    public override IDictionary<object, object?> Items => inner.Items;

    public override IFeatureCollection Features => inner.Features;

    public override CancellationToken ConnectionAborted => inner.ConnectionAborted;

    public override void Abort()
    {
        beforeAbort();
        inner.Abort();
    }

    public override bool Equals(object? obj) => ReferenceEquals(obj, this) || inner.Equals(obj);

    public override int GetHashCode() => inner.GetHashCode();
}
