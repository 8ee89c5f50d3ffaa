using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>The routes that mirror the command line. They return the JSON of <c>--json</c>.</summary>
internal sealed class ApiEndpoints(ManagerPool managers, AccessRules access)
{
    private static readonly QueryParameter
        Events = new("events", "Number of recent events to include. Requires a secret if the fleet has one.", (0, FleetEvent.MaxEvents)),
        Worker = new("node", "Selects the stores that are named after this worker, or that have their primary or a replica on it."),
        Address = new("address", "Selects the clients with this IP address."),
        User = new("user", "Selects the clients of this user."),
        Count = new("count", $"Page size. The default is {ClientPage.UsualClients}.", (1, ClientPage.MaxClients)),
        Before = new("before", "For the next page: the lowest client id of the previous page.", (0, long.MaxValue));

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapQuery("/api/v1/fleet", new("getFleet", "Lists the servers with their state and load, and all problems.", Events), ShowFleetAsync);
        routes.MapQuery("/api/v1/backups", new("getBackups", "Lists the local stores and their replicas.", Worker), ShowBackupsAsync);
        routes.MapCommand<AllocationBody, AllocationJson>(
            "/api/v1/allocations", new("allocate", "Allocates a worker and reserves a connection slot on it for a few seconds."), AllocateAsync);
        routes.MapCommand<HandoverBody, AuthorityJson>("/api/v1/authority", new("handOver", "Makes a server the leader."), HandOverAsync);
        routes.MapCommand("/api/v1/servers/{node}/commands", new("command", "Changes a running worker."),
            (HttpContext context, CommandBody body) => CommandAsync(context, body.Seq.Optional(), body.ToCommand()));
        routes.MapCommand("/api/v1/servers/{node}/disconnect",
            new("disconnect", "Disconnects clients, which may reconnect. Requires at least one of client, address and user."),
            (HttpContext context, DisconnectBody body) => CommandAsync(context, body.Seq.Optional(), body.ToCommand()));
        routes.MapQuery("/api/v1/servers/{node}/clients",
            new("getClients", "Lists the clients of a worker, newest first. Requires operator access.", Address, User, Count, Before),
            ShowClientsAsync);
        new MoveEndpoints(managers).Map(routes);
        routes.MapFallback("/api/{**path}", context => Problem.WriteAsync(context, StatusCodes.Status404NotFound, FailureCode.UnknownAction,
            $"There is no {context.Request.Method} {context.Request.Path} here. See /api/v1/openapi.json for the routes."));
    }

    /// <summary>Returns the caller as the audit log names it: <c>bo@10.0.0.7</c>.</summary>
    public static string By(HttpContext context)
    {
        var address = context.Connection.RemoteIpAddress;
        return $"{Guard.UserOf(context).Name}@{(address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)}";
    }

    private async Task<FleetJson?> ShowFleetAsync(HttpContext context)
    {
        var events = (int)(Events.NumberIn(context) ?? 0);
        if (events > 0 && !access.MaySeeEvents(Guard.UserOf(context)))
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
            await Problem.WriteAsync(context, StatusCodes.Status401Unauthorized, FailureCode.NotAuthorized,
                "Events name operators, so they require a secret. Send it as Authorization: Bearer, or omit the parameter events.");
            return null;
        }

        var view = await managers.ViewAsync(events, context.RequestAborted);
        return FleetJson.Of(view, await managers.HealthAsync(view, context.RequestAborted));
    }

    private async Task<BackupsJson?> ShowBackupsAsync(HttpContext context)
    {
        var view = await managers.ViewAsync(events: 0, context.RequestAborted);
        return BackupsJson.Of(view, FleetData.Of(view, Worker.TextIn(context)));
    }

    private async Task<AllocationJson?> AllocateAsync(HttpContext context, AllocationBody body)
    {
        var (key, origin, explain) = (body.Key.Optional(), body.Origin.Optional(), body.Explain.IsSet());
        var allocation = await managers.AskAsync(client => client.AllocateAsync(key, explain, origin, context.RequestAborted), context.RequestAborted);
        return AllocationJson.Of(allocation) with { CommandLine = ConsoleLine.Allocate(key, origin, explain) };
    }

    private async Task<AuthorityJson?> HandOverAsync(HttpContext context, HandoverBody body)
    {
        var node = body.Node.Required();
        var outcome = await managers.AskAsync(client => client.HandOverAsync(node, By(context), context.RequestAborted), context.RequestAborted);
        return AuthorityJson.Of(outcome) with { CommandLine = ConsoleLine.HandOver(node) };
    }

    private async Task<CommandResultJson?> CommandAsync(HttpContext context, string? seq, ServerCommand command)
    {
        var node = (string)context.Request.RouteValues["node"]!;
        if (command is ServerCommand.MoveClients { All: true })
            await managers.AskAsync(
                client => client.CommandAsync(node, new ServerCommand.Drain(true) { IsPaced = true }, null, By(context), context.RequestAborted),
                context.RequestAborted);
        var request = new CommandRequest(command) { Node = node, By = By(context), Seq = seq ?? CommandSeq.New() };
        var outcome = managers.Standalone is { } server && command is ServerCommand.Disconnect
            ? Replies.ReadOutcome(await StandaloneViewActor.CommandAsync(server, request, context.RequestAborted), request)
            : await managers.AskAsync(client => client.CommandAsync(node, command, request.Seq, request.By, context.RequestAborted), context.RequestAborted);
        return CommandResultJson.Of(outcome) with { CommandLine = ConsoleLine.Of(node, command) };
    }

    private async Task<ClientsJson?> ShowClientsAsync(HttpContext context)
    {
        var node = (string)context.Request.RouteValues["node"]!;
        var filter = new ClientFilter { Address = Address.TextIn(context), User = User.TextIn(context) };
        var (before, count) = (Before.NumberIn(context), (int)(Count.NumberIn(context) ?? ClientPage.UsualClients));
        if (filter.WhyNot() is { } error)
            throw new ArgumentException($"The {error}.");
        if (managers.Standalone is { } server)
        {
            var request = new CommandRequest(new ServerCommand.ListClients(filter, before, count)) { Node = node, By = By(context) };
            return ClientsJson.Of(node, Replies.ReadClients(await StandaloneViewActor.CommandAsync(server, request, context.RequestAborted)));
        }

        return ClientsJson.Of(node, await managers.AskAsync(
            client => client.ClientsAsync(node, filter, before, count, By(context), context.RequestAborted), context.RequestAborted));
    }
}
