using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Signs users of the dashboard in and out.</summary>
internal static class SessionEndpoints
{
    private const string Path = "/api/v1/session";
    private const int MaxNameLength = 40;

    /// <summary>Maps only the query, for a dashboard whose application signs users in.</summary>
    public static void MapSession(this IEndpointRouteBuilder routes, WebIdentity identity) => routes.MapQuery(
        Path, new("getSession", "Returns what the caller may do."), context => Task.FromResult<SessionJson?>(Describe(Guard.UserOf(context), identity)));

    public static void MapSession(this IEndpointRouteBuilder routes, WebOptions options, Guard guard, Sessions sessions)
    {
        routes.MapSession(options.Identity);
        routes.MapCommand(Path, new("signIn", "Signs in, and sets a cookie that lasts 12 hours."), async (HttpContext context, SignInBody body) =>
        {
            if (await guard.AuthenticateAsync(context, body.Secret.Required(), NameOf(body.Name.Optional() ?? "")) is not { } user)
                return null;
            Begin(context, sessions, user);
            return Describe(user, options.Identity);
        });
        routes.MapDelete(Path, context =>
        {
            End(context, sessions);
            context.Response.Cookies.Delete(sessions.CookieOf(context), Options(context, null));
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        }).WithMetadata(new Operation("signOut", "Signs out."));
    }

    /// <summary>Starts a session and sets its cookie. The browser's previous session ends, because no sign-out could reach it.</summary>
    public static void Begin(HttpContext context, Sessions sessions, WebUser user)
    {
        End(context, sessions);
        context.Response.Cookies.Append(sessions.CookieOf(context), sessions.Begin(user), Options(context, Sessions.Lifetime));
    }

    private static void End(HttpContext context, Sessions sessions)
    {
        if (context.Request.Cookies[sessions.CookieOf(context)] is { } id)
            sessions.End(id);
    }

    private static CookieOptions Options(HttpContext context, TimeSpan? length) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,

        // Origin reveals a proxy that terminates TLS without sending X-Forwarded-Proto.
        Secure = context.Request.IsHttps || context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal),
        Path = "/",
        MaxAge = length,
        IsEssential = true,
    };

    /// <summary>Returns a name that the audit log accepts.</summary>
    public static string NameOf(string given)
    {
        var name = given.Length <= MaxNameLength ? given : given[..(char.IsLowSurrogate(given[MaxNameLength]) ? MaxNameLength - 1 : MaxNameLength)];
        return CommandRequest.IsName(name) ? name : "somebody";
    }

    // A caller without view access does not learn which node this is.
    private static SessionJson Describe(WebUser user, WebIdentity identity) => user.MaySee
        ? new(user.IsAuthenticated, user.MaySee, user.MayCommand, identity.Node, WebIdentity.Version, identity.Role, identity.IsApplication)
        : new(user.IsAuthenticated, user.MaySee, user.MayCommand);
}

internal sealed record SignInBody(
    [Required, Description("The content of the operator or viewer secret file.")] Input<string> Secret,
    [Description("Your name for the audit log. It is truncated to 40 characters.")] Input<string> Name);

internal sealed record SessionJson(
    [Description("Whether the caller has presented a secret.")] bool SignedIn,
    [Description("Whether the caller may view the fleet. If not, node, version and role are omitted.")] bool MaySee,
    [Description("Whether the caller may send commands.")] bool MaySteer,
    [Description("Id of this node.")] string? Node = null,
    [Description("Its version.")] string? Version = null,
    [Description("1 worker, 2 manager, 3 both, 0 standalone dashboard.")] int? Role = null,
    [Description("Whether this node is a web application without a client port.")] bool? Application = null);
