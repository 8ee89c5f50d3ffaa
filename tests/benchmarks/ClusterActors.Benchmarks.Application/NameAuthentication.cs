using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace ClusterActors.Benchmarks.Application;

/// <summary>Believes the name in <c>Authorization: Bearer NAME</c>. A real token is checked once per connection, which no run measures.</summary>
internal sealed class NameAuthentication : IAuthenticationHandler
{
    public const string Scheme = "Bearer";

    private HttpContext _http = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _http = context;
        return Task.CompletedTask;
    }

    public Task<AuthenticateResult> AuthenticateAsync()
    {
        if (_http.Request.Headers.Authorization.ToString().Split(' ') is not [Scheme, var name])
            return Task.FromResult(AuthenticateResult.NoResult());

        var user = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, name)], Scheme));
        return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(user, Scheme)));
    }

    public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Unauthorized().ExecuteAsync(_http);

    public Task ForbidAsync(AuthenticationProperties? properties) => Results.StatusCode(StatusCodes.Status403Forbidden).ExecuteAsync(_http);
}
