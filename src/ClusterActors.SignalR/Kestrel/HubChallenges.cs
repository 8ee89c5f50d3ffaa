using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Replies with 401 where a challenge would send a hub's client to a login page, which that client cannot show.</summary>
/// <remarks>
/// ASP.NET Core does that only for cookies, and not for OpenID Connect or OAuth. The challenge still runs, because a scheme such as Negotiate needs
/// its header. This is no <see cref="IAuthorizationMiddlewareResultHandler"/>, since an application that registers its own later would replace it.
/// </remarks>
internal sealed class HubChallenges : IAuthorizationHandler
{
    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        if (context.Resource is not HttpContext { Response: { HasStarted: false } response } http
            || http.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is null
            || context.User.Identities.Any(identity => identity.IsAuthenticated))
        {
            return Task.CompletedTask;
        }

        var earlierCookies = response.Headers.SetCookie;
        response.OnStarting(() =>
        {
            if (!context.HasSucceeded && LeadsToLogin(response))
            {
                response.StatusCode = StatusCodes.Status401Unauthorized;

                // Each reconnect would leave the cookies of another unfinished login, until the server refuses the browser's requests.
                response.Headers.SetCookie = earlierCookies;
            }

            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    // With FormPost, OpenID Connect replies with a page that submits itself.
    private static bool LeadsToLogin(HttpResponse response) => response.StatusCode is >= 300 and < 400
        || (response.StatusCode == StatusCodes.Status200OK && response.ContentType?.StartsWith("text/html", StringComparison.OrdinalIgnoreCase) is true);
}
