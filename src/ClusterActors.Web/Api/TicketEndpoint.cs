using System.Security.Cryptography;
using System.Text;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>
/// Signs in the user who started a standalone dashboard with a secret, through the URL that the command prints. The URL
/// works only once, because it stays in the browser's history.
/// </summary>
internal sealed class TicketEndpoint(string ticket, WebUser user)
{
    private int _used;

    public static string New() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    /// <summary>Maps <c>/enter/TICKET</c>.</summary>
    public void Map(IEndpointRouteBuilder routes, Sessions sessions) => routes.MapGet("/enter/{ticket}", context =>
    {
        var presented = (string)context.Request.RouteValues["ticket"]!;
        var isValid = CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(presented), Encoding.UTF8.GetBytes(ticket))
            && Interlocked.Exchange(ref _used, 1) == 0;
        if (isValid)
            SessionEndpoints.Begin(context, sessions, user);

        // The page explains a used link beside its sign-in form.
        context.Response.Redirect(isValid ? "/" : "/#used-link");
        return Task.CompletedTask;
    });
}
