using System.Security.Claims;
using System.Text.RegularExpressions;

namespace Kanban;

/// <summary>A login for demonstration, which accepts any name for any tenant. Replace it with your own.</summary>
public static partial class DemoLogin
{
    public const string TenantClaim = "tenant";

    /// <summary>A user's identifier, such as <c>ann@acme</c>. It includes the tenant, because two tenants can each have an Ann.</summary>
    public const string UserPattern = @"^[a-z0-9]{1,20}@[a-z0-9]{1,20}\z";

    public static void MapDemoLogin(this WebApplication app)
    {
        app.MapPost("/login", (Login login) =>
        {
            var user = $"{login.Name}@{login.Tenant}";
            return ValidUser().IsMatch(user)
                ? Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, user), new(TenantClaim, login.Tenant)], "demo")))
                : Results.Text("Use 1 to 20 lowercase letters or digits for each name.", statusCode: StatusCodes.Status400BadRequest);
        });
        app.MapDelete("/login", () => Results.SignOut());
    }

    [GeneratedRegex(UserPattern)]
    private static partial Regex ValidUser();

    private sealed record Login(string Name, string Tenant);
}
