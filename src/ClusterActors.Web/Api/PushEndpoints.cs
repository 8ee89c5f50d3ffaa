using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>The routes for backends. A worker executes their requests itself, and other nodes forward them to a worker.</summary>
internal sealed class PushEndpoints(ManagerPool managers, NodeContext? node)
{
    private const string Path = "/api/v1/push";

    // Room for a message of 1 MiB in base64 or with escapes.
    private sealed class BodyLimit : IRequestSizeLimitMetadata
    {
        public long? MaxRequestBodySize => 4 * 1024 * 1024;
    }

    private static readonly QueryParameter
        User = new("user", "Selects the connections of this user."),
        Group = new("group", "Selects the members of this group."),
        Hub = new("hub", "Path of a SignalR hub. Without user and group, it selects all connections of the hub.");

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapCommand(
            $"{Path}/messages", new("push", "Sends a message to a user, a group, a connection or everyone. Requires the push secret."),
            (HttpContext context, PushBody body) => ExecuteAsync<PushResult>(context, body.ToRequest())).WithMetadata(new BodyLimit());
        routes.MapCommand(
            $"{Path}/disconnect", new("pushDisconnect", "Disconnects a user or a connection on any worker. Requires the push secret."),
            (HttpContext context, PushDisconnectBody body) => ExecuteAsync<PushResult>(context, body.ToRequest()));
        routes.MapQuery(
            $"{Path}/presence", new("getPresence", "Lists the connections of a user, a group or a hub. Requires the push secret.", User, Group, Hub),
            context => ExecuteAsync<Presence>(context, new PushRequest(PushAction.Presence)
            {
                User = User.TextIn(context),
                Group = Group.TextIn(context),
                Hub = Hub.TextIn(context),
                Everyone = !new[] { User.Name, Group.Name, "connection" }.Any(context.Request.Query.ContainsKey),
            }));
    }

    private async Task<T?> ExecuteAsync<T>(HttpContext context, PushRequest request)
        where T : class
    {
        if (request.WhyInvalid() is { } error)
            throw new ArgumentException(error);
        if (node is null || node.Get<BusinessHost>().Push is not { } worker)
            return await managers.Relay.ExecuteAsync<T>(request, context.RequestAborted);
        var reply = await worker.ExecuteAsync(request);
        return reply.Answer is { } answer
            ? PushJson.Read<T>(answer.Payload.Span)
            : throw new PushException(reply.Code == FailureCode.OutOfRange ? FailureCode.BadRequest : reply.Code!, reply.Reason!);
    }
}
