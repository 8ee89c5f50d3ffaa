using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.DataProtection;
using WebShop;
using WebShop.Components;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddRazorPages();
builder.Services.AddControllers();
builder.Services.AddRazorComponents().AddInteractiveServerComponents();
builder.Services.AddCascadingAuthenticationState();
builder.Services.AddAuthentication().AddCookie(cookie => cookie.LoginPath = cookie.AccessDeniedPath = "/Login");
builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireRole("admin"));

// These lines and the dashboard below are all that the fleet needs.
builder.Services.AddSignalR().AddClusterActors();
builder.Services.AddDataProtection().SetApplicationName("WebShop").PersistKeysToClusterActors();
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddRoom<ProductRoom>();

var app = builder.Build();

// Without this header, a browser keeps using the files that it has cached for this address.
app.UseStaticFiles(new StaticFileOptions { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" });
app.UseAntiforgery();
app.MapRazorPages();
app.MapControllers();
app.MapRazorComponents<App>().AddInteractiveServerRenderMode();
app.MapClusterActorsScripts();
app.MapRoomHub("/hubs/shop", offer => offer.Room<ProductRoom>(RoomIds.Only(ProductRoom.Teapot)).Call<Buy>().View().History<Sale>());
app.MapHealthChecks("/health");
app.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
app.Run();
