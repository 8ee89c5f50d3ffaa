using System.Net;
using ClusterActors.Protocol.Messages;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Http;

/// <summary>The access that a request requires.</summary>
internal enum RequiredAccess
{
    /// <summary>Health probes and the static files of the dashboard, which contain no fleet data.</summary>
    None,
    View,
    Command,

    /// <summary>The push API, which backends and operators may use.</summary>
    Push,
}

/// <summary>Middleware that authenticates and authorizes each request, and rejects cross-site requests.</summary>
/// <remarks><c>warn</c> logs a refusal with its kind and the peer's address.</remarks>
internal sealed class Guard(AccessRules rules, HostNames names, Sessions sessions, TimeProvider time, Action<string, IPAddress?> warn)
{
    private const int MaxDelayed = 32;
    private const string Bearer = "Bearer ";

    private SignInBackoff _signInBackoff = SignInBackoff.None;
    private int _waiting;

    public static RequiredAccess RequiredAccessOf(string method, PathString path)
    {
        var isRead = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        return path.StartsWithSegments("/api", StringComparison.OrdinalIgnoreCase)
            ? path.StartsWithSegments("/api/v1/session", StringComparison.OrdinalIgnoreCase) ? RequiredAccess.None
                : path.StartsWithSegments("/api/v1/push", StringComparison.OrdinalIgnoreCase) ? RequiredAccess.Push
                : HasPersonalData(path) ? RequiredAccess.Command
                : isRead || path.StartsWithSegments("/api/v1/allocations", StringComparison.OrdinalIgnoreCase) ? RequiredAccess.View
                : RequiredAccess.Command
            : path.StartsWithSegments("/metrics", StringComparison.OrdinalIgnoreCase) ? RequiredAccess.View
            : isRead ? RequiredAccess.None
            : RequiredAccess.Command;
    }

    // Client lists, the ids and states of rooms, and the errors of jobs contain personal data and require operator access (PROTOCOL.md section 6).
    private static bool HasPersonalData(PathString path) => path.Value!.TrimEnd('/') is var route
        && (route.EndsWith("/clients", StringComparison.OrdinalIgnoreCase)
            || route.StartsWith("/api/v1/rooms/", StringComparison.OrdinalIgnoreCase)
            || path.StartsWithSegments("/api/v1/jobs", StringComparison.OrdinalIgnoreCase)
            || path.StartsWithSegments("/api/v1/projections", StringComparison.OrdinalIgnoreCase)
            || path.StartsWithSegments("/api/v1/schedules", StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the caller of a request that has passed this middleware.</summary>
    public static WebUser UserOf(HttpContext context) => (WebUser)context.Items[typeof(WebUser)]!;

    public async Task InvokeAsync(HttpContext context, Func<Task> next)
    {
        AddHeaders(context.Response.Headers);
        var request = context.Request;
        if (request.Path.StartsWithSegments("/livez") || request.Path.StartsWithSegments("/readyz"))
        {
            await next();
            return;
        }

        var authorization = request.Headers.Authorization.ToString();
        var token = authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? authorization[Bearer.Length..] : null;
        var user = token is null || !rules.HasSecrets ? null
            : rules.IsPusher(token) ? WebUser.Backend
            : await AuthenticateAsync(context, token, "token");
        if (user is null && context.Response.StatusCode == StatusCodes.Status401Unauthorized)
            return;
        var host = SameOrigin.HostOf(request).Host;
        if (user is null && !names.Has(host))
        {
            await Problem.WriteAsync(context, StatusCodes.Status421MisdirectedRequest, FailureCode.BadRequest,
                $"This port is not called {Short(host)}. Add that name to http.publicNames, or use the port's address. "
                + "A request with a secret as Authorization: Bearer may use any name.");
            return;
        }

        user ??= SessionUserOf(context);
        context.Items[typeof(WebUser)] = user;
        if (await AuthorizeAsync(context, user))
            await next();
    }

    /// <summary>Authenticates a caller. If the secret is wrong, replies with 401 and returns <see langword="null"/>.</summary>
    public async Task<WebUser?> AuthenticateAsync(HttpContext context, string secret, string name)
    {
        if (rules.SignIn(secret, name) is { } user)
            return user;
        warn("a wrong secret", context.Connection.RemoteIpAddress);
        _signInBackoff = _signInBackoff.Add(time.GetUtcNow());
        if (Interlocked.Increment(ref _waiting) <= MaxDelayed)
            await Task.Delay(_signInBackoff.Wait, time, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
        context.Response.Headers.WWWAuthenticate = "Bearer";
        await Problem.WriteAsync(context, StatusCodes.Status401Unauthorized, FailureCode.NotAuthorized, !rules.HasSecrets
            ? "This node has no secret, so you cannot sign in. Set security.secretFile."
            : RequiredAccessOf(context.Request.Method, context.Request.Path) == RequiredAccess.Push
            ? "The secret is wrong. Use the content of the file in security.pushSecretFile, and set that on this node."
            : rules.WrongSecret);
        return null;
    }

    /// <summary>Replies with an error and returns true if a page of another site could have made the request.</summary>
    public static async Task<bool> RefuseCrossSiteAsync(HttpContext context, HostNames names, string proxyRemedy)
    {
        var request = context.Request;
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if ((!isRead || request.Path.StartsWithSegments("/api")) && SameOrigin.IsViolated(context, names))
        {
            await Problem.WriteAsync(context, StatusCodes.Status403Forbidden, FailureCode.NotAuthorized,
                $"Pages of other sites may not use this API. If this is the dashboard behind a proxy, {proxyRemedy}.");
            return true;
        }

        // Any page may post a form. JSON requires a CORS preflight, which this port does not allow.
        if (HttpMethods.IsPost(request.Method) && !request.HasJsonContentType())
        {
            await Problem.WriteAsync(
                context, StatusCodes.Status415UnsupportedMediaType, FailureCode.BadRequest, "Send the body as JSON, with Content-Type: application/json.");
            return true;
        }

        return false;
    }

    private WebUser SessionUserOf(HttpContext context)
    {
        if (context.Request.Cookies[sessions.CookieOf(context)] is { } id && sessions.Find(id) is { } user)
        {
            if (!rules.IsWithdrawn(user))
                return user with { HasSessionEnded = () => sessions.Find(id) is null };
            sessions.End(id);
        }

        return new WebUser(rules.AnonymousScope, "somebody", IsAuthenticated: false);
    }

    private async Task<bool> AuthorizeAsync(HttpContext context, WebUser user)
    {
        if (await RefuseCrossSiteAsync(context, names, "add its name to http.publicNames"))
            return false;
        var request = context.Request;
        var need = RequiredAccessOf(request.Method, request.Path);
        var (isAllowed, action) = need switch
        {
            RequiredAccess.None => (true, ""),
            RequiredAccess.View => (user.MaySee, "view the fleet"),
            RequiredAccess.Push => (user.MayPush, "use the push API"),
            _ => (user.MayCommand, "command the fleet"),
        };
        if (isAllowed)
            return true;
        context.Response.Headers.WWWAuthenticate = "Bearer";
        await Problem.WriteAsync(context, user.IsAuthenticated ? StatusCodes.Status403Forbidden : StatusCodes.Status401Unauthorized, FailureCode.NotAuthorized,
            $"{(user.IsBackend ? "A backend" : user.IsAuthenticated ? "A viewer" : "An anonymous user")} may not {action}. "
            + (need == RequiredAccess.Push
                ? "Send the content of the file in security.pushSecretFile as Authorization: Bearer."
                : "Sign in to the dashboard, or send the content of the secret file as Authorization: Bearer."));
        return false;
    }

    public static void AddHeaders(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self'; "
                + "manifest-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";
        headers.XContentTypeOptions = "nosniff";
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
    }

    private static string Short(string text) => text.Length <= 100 ? text : text[..100];
}
