using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests.Recorded;

public sealed class WalletsController(IRooms rooms) : ControllerBase
{
    [HttpGet("/controller-refusal")]
    public Task Get() => WalletSite.BookAsync(rooms, -1000);
}

/// <summary>A web application with the usual kinds of error handling. A request chooses one in its query.</summary>
public static partial class WalletSite
{
    private sealed class OwnErrors : IExceptionHandler
    {
        public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
        {
            if (!Has(httpContext, "IExceptionHandler"))
                return false;
            await ReplyInOwnFormatAsync(httpContext, exception);
            return true;
        }
    }

    public static Task<JsonElement> BookAsync(IRooms rooms, int amount, string id = "shared") =>
        rooms.Get<WalletRoom>(id).CallAsync(new Book(amount, WalletRoom.Markup));

    /// <param name="hosting">Whether it has hubs.</param>
    /// <param name="inner">Adds middleware between the error handling and the unit of work.</param>
    public static Task<Deployment<WalletHub>> StartAsync(Hosting hosting, Action<WebApplication>? inner = null) => new Deployment<WalletHub>(hosting)
    {
        Before = services =>
        {
            services.AddControllers().AddApplicationPart(typeof(WalletSite).Assembly);
            services.AddProblemDetails().AddExceptionHandler<OwnErrors>().AddResponseCompression().AddRoom<WalletRoom>();
        },
        Pipeline = app =>
        {
            UseErrorHandling(app);
            inner?.Invoke(app);
            app.Use(async (http, next) =>
            {
                http.Response.Headers["X-Request"] = "7";
                await next(http);
                http.RequestServices.GetRequiredService<Journal>().Note("the unit of work commits");
            });
            Map(app);
        },
    }.StartAsync();

    /// <summary>Returns the status, the headers and the body of a response.</summary>
    public static async Task<string> GetAsync(string url)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.GZip });
        try
        {
            using var response = await client.GetAsync(new Uri(url));
            var headers = response.Headers.Select(header => header.Key).Except(["Date", "Server", "Transfer-Encoding"]).Order(StringComparer.Ordinal);
            var body = Variable().Replace(await response.Content.ReadAsStringAsync(), "");
            return $"{(int)response.StatusCode} {response.Content.Headers.ContentType?.MediaType} [{string.Join(' ', headers)}] {body}";
        }
        catch (HttpRequestException)
        {
            return "aborted";
        }
    }

    private static bool Has(HttpContext http, params string[] kinds) => kinds.Contains(http.Request.Query["errors"].ToString());

    private static void UseErrorHandling(WebApplication app)
    {
        app.UseWhen(http => Has(http, "UseExceptionHandler", "IExceptionHandler"), branch => branch.UseExceptionHandler());
        app.UseWhen(http => Has(http, "a lambda"), branch => branch.UseExceptionHandler(
            errors => errors.Run(http => ReplyInOwnFormatAsync(http, http.Features.Get<IExceptionHandlerFeature>()!.Error))));
        app.UseWhen(http => Has(http, "compression"), branch => branch.UseResponseCompression());
        app.Use(async (http, next) =>
        {
            try
            {
                await next(http);
            }
            catch (Exception failure) when (Has(http, "a catch-all", "compression"))
            {
                app.Services.GetRequiredService<ILogger<WalletsController>>().LogError(failure, "The request has failed");
                http.Response.StatusCode = StatusCodes.Status500InternalServerError;
                await http.Response.WriteAsJsonAsync(new { message = "Internal error" });
            }
        });
    }

    private static Task ReplyInOwnFormatAsync(HttpContext http, Exception failure)
    {
        var code = (failure as RoomException)?.Code;
        http.Response.StatusCode = code == "funds" ? StatusCodes.Status402PaymentRequired : StatusCodes.Status500InternalServerError;
        return http.Response.WriteAsJsonAsync(new { error = code ?? "internal" });
    }

    private static void Map(WebApplication app)
    {
        app.MapControllers();
        app.MapGet("/reply", async (IRooms rooms) => (await BookAsync(rooms, 1)).GetRawText());
        app.MapGet("/view", async (IRooms rooms) => (await rooms.Get<WalletRoom>("shared").WatchAsync<JsonElement>().FirstAsync()).GetRawText());
        app.MapGet("/entry", async (IRooms rooms) => (await rooms.Get<WalletRoom>("shared").ReadHistoryAsync<JsonElement>())[0].Value.GetRawText());
        app.MapGet("/invalid-id", (IRooms rooms) => BookAsync(rooms, 1, id: ""));
        app.MapGet("/refusal", (IRooms rooms, HttpResponse response) =>
        {
            response.Cookies.Append("order", "paid");
            return BookAsync(rooms, -1000);
        });
        app.MapGet("/later-bug", async (IRooms rooms) =>
        {
            await Assert.ThrowsAsync<RoomException>(() => BookAsync(rooms, -1000));
            throw new FormatException();
        });
        app.MapGet("/events", async (IRooms rooms, HttpResponse response) =>
        {
            response.ContentType = "text/event-stream";
            await response.WriteAsync("data: 1\n\n");
            await BookAsync(rooms, -1000);
        });
    }

    [GeneratedRegex(@",""traceId"":""[^""]*""|""type"":""https[^""]*"",")]
    private static partial Regex Variable();
}
