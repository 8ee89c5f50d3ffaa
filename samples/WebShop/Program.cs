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
builder.Services.AddAuthentication().AddCookie(cookie => cookie.LoginPath = "/Login");
builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireRole("admin"));

// These lines and the dashboard below are all that the fleet needs.
builder.Services.AddSignalR().AddClusterActors();
builder.Services.AddDataProtection().SetApplicationName("WebShop").PersistKeysToClusterActors();
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddRoom<ProductRoom>();

var app = builder.Build();
app.UseStaticFiles();
app.UseAntiforgery();
app.MapRazorPages();
app.MapControllers();
app.MapRazorComponents<App>().AddInteractiveServerRenderMode();
app.MapClusterActorsScripts();
app.MapRoomHub("/hubs/shop", offer => offer.Room<ProductRoom>(RoomIds.Only(ProductRoom.Teapot)).Call<Buy>().View().History<Sale>());
app.MapHealthChecks("/health");
app.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
app.Run();
