using System.Security.Claims;

/// <summary>A login for development, which accepts any name. Replace it with your own, which must set the claim NameIdentifier.</summary>
public static class DemoLogin
{
    public static void MapDemoLogin(this WebApplication app)
    {
        app.MapPost("/login", (Login login) =>
        {
            if (!app.Environment.IsDevelopment())
                return Results.Text("The demo login works only in the Development environment. Replace DemoLogin.cs.", statusCode: 501);
            if (login.Name is not { Length: >= 1 and <= 20 } name || !name.All(char.IsLetterOrDigit))
                return Results.Text("A name has 1 to 20 letters or digits.", statusCode: 400);
            return Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, name.ToLowerInvariant())], "demo")));
        });
        app.MapDelete("/login", () => Results.SignOut());
    }

    private sealed record Login(string? Name);
}
