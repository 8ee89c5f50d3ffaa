using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace WebShop.Pages;

/// <summary>A login for demonstration. It accepts any name, and grants the role admin for the setting <c>AdminPassword</c>.</summary>
public sealed class LoginModel(IConfiguration configuration) : PageModel
{
    // A script cannot read the login's own cookie. This one has no secret, and only tells login.js that the login has changed.
    private const string ChangeCookie = "shop-login";

    public async Task<IActionResult> OnPostAsync([Required, MaxLength(40)] string name, string? password, string? returnUrl)
    {
        if (password is not null && !CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes(configuration["AdminPassword"] ?? "")))
            ModelState.AddModelError(nameof(password), "The password is wrong.");
        if (!ModelState.IsValid)
            return Page();
        Claim[] claims = [new(ClaimTypes.NameIdentifier, name), new(ClaimTypes.Name, name), new(ClaimTypes.Role, string.IsNullOrEmpty(password) ? "customer" : "admin")];
        await HttpContext.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity(claims, "demo")));
        Response.Cookies.Append(ChangeCookie, Guid.NewGuid().ToString());
        return LocalRedirect(Url.IsLocalUrl(returnUrl) ? returnUrl : "/");
    }

    public async Task<IActionResult> OnPostSignOutAsync()
    {
        await HttpContext.SignOutAsync();
        Response.Cookies.Append(ChangeCookie, Guid.NewGuid().ToString());
        return RedirectToPage();
    }
}
