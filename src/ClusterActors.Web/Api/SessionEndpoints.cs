using System.Text.Json;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Signing in on the page: <c>/api/v1/session</c>.</summary>
internal static class SessionEndpoints
{
    private const string Path = "/api/v1/session";
    private const int MaxNameLength = 40;

    /// <summary>Maps GET, who am I and what may I do; POST with <c>secret</c> and, if wanted, <c>name</c>; and DELETE.</summary>
    public static void MapSession(this IEndpointRouteBuilder routes, WebPlan plan, Guard guard, Sessions sessions)
    {
        routes.MapRead(Path, context => WriteAsync(context, Guard.UserOf(context), plan.Identity));
        routes.MapPost(Path, async context =>
        {
            var body = await JsonBody.ReadAsync(context);
            if (body is null)
                return;
            var (secret, name) = (body.Text("secret"), body.TextIfAny("name") is { Length: > 0 } given ? NameOf(given) : "somebody");
            if (body.Mistake is { } mistake)
                await JsonBody.RefuseAsync(context, mistake);
            else if (await guard.ProveAsync(context, secret, name) is { } user)
            {
                Begin(context, sessions, user);
                await WriteAsync(context, user, plan.Identity);
            }
        });
        routes.MapDelete(Path, context =>
        {
            if (context.Request.Cookies[sessions.CookieOf(context)] is { } id)
                sessions.End(id);
            context.Response.Cookies.Delete(sessions.CookieOf(context), Options(context, null));
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        });
    }

    /// <summary>Begins a session: the answer brings its cookie.</summary>
    public static void Begin(HttpContext context, Sessions sessions, WebUser user) =>
        context.Response.Cookies.Append(sessions.CookieOf(context), sessions.Begin(user), Options(context, Sessions.Length));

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

    private static string NameOf(string given)
    {
        var name = given.Length <= MaxNameLength ? given : given[..(char.IsLowSurrogate(given[MaxNameLength]) ? MaxNameLength - 1 : MaxNameLength)];
        return CommandRequest.IsName(name) ? name : "somebody";
    }

    private static async Task WriteAsync(HttpContext context, WebUser user, WebIdentity identity)
    {
        context.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter);
        json.WriteStartObject();
        json.WriteBoolean("signedIn", user.HasProven);
        json.WriteBoolean("maySee", user.MaySee);
        json.WriteBoolean("maySteer", user.MaySteer);

        // Strangers are not told whom they have found.
        if (user.MaySee)
        {
            json.WriteString("node", identity.Node);
            json.WriteString("version", WebIdentity.Version);
            json.WriteNumber("role", identity.Role);
        }

        json.WriteEndObject();
    }
}
