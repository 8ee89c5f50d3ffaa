using System.Security.Claims;
using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Api;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Applications;

/// <summary>The dashboard's endpoints in an application. They pass the requests that it has authorized to <see cref="DashboardRoutes"/>.</summary>
internal static class DashboardEndpoints
{
    private static readonly HostNames Local = new([]);

    public static IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, string prefix)
    {
        var services = endpoints.ServiceProvider;
        var registered = services.GetRequiredService<IServiceProviderIsService>();
        if (!registered.IsService(typeof(HostedNode)) && !registered.IsService(typeof(ActorSystem)))
            throw new StartupException("MapClusterActorsDashboard needs a node. Call builder.Services.AddClusterActors().");
        var mayBeOpen = services.GetRequiredService<IHostEnvironment>().IsDevelopment();
        if (!mayBeOpen && !registered.IsService(typeof(IAuthorizationService)))
            throw OpenDashboard(prefix);

        // The routes need a node that has started. The charts' history begins then, and not with the first request.
        var routes = new Lazy<RequestDelegate>(() => DashboardRoutes.Start(services));
        if (services.GetService<EntryProgram>() is not { IsTool: true })
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => _ = routes.Value);
        var group = endpoints.MapGroup(prefix).ExcludeFromDescription().WithMetadata(new RequestSizeLimitAttribute(WebServer.MaxBodyBytes));
        group.MapRead("/{**path}", context => ServeAsync(context, ownSegments: 1, routes.Value));
        group.Map("/api/{**path}", context => ServeAsync(context, ownSegments: 2, routes.Value)).DisableCookieRedirect();

        // The authorization middleware builds all endpoints when the application starts.
        ((IEndpointConventionBuilder)group).Finally(endpoint =>
        {
            if (!mayBeOpen && (IsOpen(endpoint.Metadata) || !endpoint.Metadata.Any(IsRuleForOperators)))
                throw OpenDashboard(prefix);
        });
        return group;
    }

    // Neither the default policy nor the fallback policy counts. Both admit the application's ordinary users.
    private static bool IsRuleForOperators(object item) => item is AuthorizationPolicy or IAuthorizationRequirementData
        || (item is IAuthorizeData data && !(string.IsNullOrWhiteSpace(data.Policy) && string.IsNullOrWhiteSpace(data.Roles)));

    private static bool IsOpen(IEnumerable<object> metadata) =>
        metadata.Any(item => item is IAllowAnonymous) || !metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData);

    private static StartupException OpenDashboard(string prefix) => new(
        $"The dashboard at {prefix} would let any user command the fleet, which only the environment Development allows. Add a policy for operators with "
        + $"AddAuthorization, and name it: app.MapClusterActorsDashboard(\"{prefix}\").RequireAuthorization(\"operators\"), without AllowAnonymous.");

    private static async Task ServeAsync(HttpContext context, int ownSegments, RequestDelegate routes)
    {
        var (request, endpoint) = (context.Request, (RouteEndpoint)context.GetEndpoint()!);
        var (pathBase, path, values) = (request.PathBase, request.Path, request.RouteValues);
        var prefix = string.Join('/', (path.Value ?? "").Split('/').Take(endpoint.RoutePattern.PathSegments.Count - ownSegments + 1));
        if (prefix == (path.Value ?? ""))
        {
            // The page's links are relative.
            context.Response.Redirect($"{pathBase + path}/");
            return;
        }

        (request.PathBase, request.Path, request.RouteValues) = (pathBase + new PathString(prefix), new PathString(path.Value![prefix.Length..]), []);
        context.SetEndpoint(null);
        try
        {
            if (await AdmitAsync(context, IsOpen(endpoint.Metadata)))
                await routes(context);
        }
        finally
        {
            (request.PathBase, request.Path, request.RouteValues) = (pathBase, path, values);
            context.SetEndpoint(endpoint);
        }
    }

    private static async Task<bool> AdmitAsync(HttpContext context, bool isOpen)
    {
        Guard.AddHeaders(context.Response.Headers);

        // A foreign site can point its own name at a developer's machine (DNS rebinding). It would not get the cookie of a login.
        var host = SameOrigin.HostOf(context.Request).Host;
        if (isOpen && !Local.Has(host) && !host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase))
        {
            await Problem.WriteAsync(context, StatusCodes.Status421MisdirectedRequest, FailureCode.BadRequest,
                "A dashboard without authorization replies only at localhost or an IP address. Use one of them, or add RequireAuthorization.");
            return false;
        }

        var name = context.User.Identity?.Name ?? context.User.FindFirstValue(ClaimTypes.NameIdentifier) ?? context.User.FindFirstValue("sub");

        // The user has presented no secret, so the page offers no button to sign out.
        context.Items[typeof(WebUser)] = new WebUser(AccessScope.Operator, SessionEndpoints.NameOf(name ?? ""), IsAuthenticated: false);
        return !await Guard.RefuseCrossSiteAsync(context, Local, "make the proxy forward the Host header");
    }
}
