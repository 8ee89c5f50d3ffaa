using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Operations;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Api;

/// <summary>Carries a request about rooms, jobs or projections to a manager. A node outside the Akka.Cluster serves it from its own rooms.</summary>
internal sealed class RoomRequests(ManagerPool managers, NodeContext? node)
{
    /// <summary>Returns the response, or writes the failure of a request and returns <see langword="null"/>.</summary>
    public static async Task<T?> RespondAsync<T>(HttpContext context, JobsFailure? failure, Func<T> respond)
        where T : class
    {
        if (failure is null)
            return respond();
        await Problem.Of(failure.Code, failure.Problem).WriteAsync(context);
        return null;
    }

    /// <param name="whyNot">Why the request is invalid; <see langword="null"/> if it is valid.</param>
    /// <param name="inFleet">Sends it to a manager.</param>
    /// <param name="alone">Serves it from this node's rooms, which are <see langword="null"/> if none is registered.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ArgumentException">The request is invalid.</exception>
    public Task<TView> SendAsync<TView>(
        string? whyNot, Func<ManagerClient, Task<TView>> inFleet, Func<RoomOperations?, Task<TView>> alone, CancellationToken cancellation)
    {
        if (whyNot is not null)
            throw new ArgumentException($"The request is invalid: {whyNot}.");
        return node is { Settings.JoinsAkkaCluster: false } ? alone(RoomsFeature.Find(node)?.Operations) : managers.AskAsync(inFleet, cancellation);
    }
}
