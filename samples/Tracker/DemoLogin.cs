using System.Security.Claims;
using System.Text.RegularExpressions;

namespace Tracker;

/// <summary>A login for demonstration, which accepts any name. Replace it with your own.</summary>
public static partial class DemoLogin
{
    public const string UserPattern = @"^[a-z0-9]{1,20}\z";
    public const string UserRule = "A name has 1 to 20 lowercase letters or digits.";

    public static void MapDemoLogin(this WebApplication app)
    {
        app.MapPost("/login", (Login login) => ValidUser().IsMatch(login.Name ?? "")
            ? Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, login.Name!)], "demo")))
            : Results.Text(UserRule, statusCode: StatusCodes.Status400BadRequest));
        app.MapDelete("/login", () => Results.SignOut());
    }

    [GeneratedRegex(UserPattern)]
    private static partial Regex ValidUser();

    private sealed record Login(string? Name);
}
