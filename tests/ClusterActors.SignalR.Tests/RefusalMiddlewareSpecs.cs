using System.Buffers;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.SignalR.Tests.Recorded;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

public sealed class ReadOnlyController : ControllerBase
{
    public IActionResult Show() => StatusCode(StatusCodes.Status405MethodNotAllowed, "Read-only.");
}

/// <summary>What becomes of a refusal on its way through the application's middleware.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class RefusalMiddlewareSpecs
{
    /// <summary>Notes an abort, which a fast client of a complete response may not notice.</summary>
    private sealed class WatchedLifetime(IHttpRequestLifetimeFeature inner, Journal journal) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; } = inner.RequestAborted;

        public void Abort()
        {
            journal.Note("aborted");
            inner.Abort();
        }
    }

    private const string Refusal = @"^409 application/problem\+json \[.*X-Request\] {""title"":""Conflict"",.*""code"":""funds"",""mayHaveHappened"":false}$";

    [Theory]
    [InlineData(Hosting.Kestrel)]
    [InlineData(Hosting.WithoutHubs)]
    public async Task Monitoring_before_UseRoomRefusals_sees_the_status_and_a_unit_of_work_after_it_does_not_commit(Hosting hosting)
    {
        await using var app = await WalletSite.StartAsync(hosting, pipeline => pipeline.Use(async (http, next) =>
        {
            await next(http);
            http.RequestServices.GetRequiredService<Journal>().Note($"responded {http.Response.StatusCode}");
        }).UseRoomRefusals());

        Assert.Matches(Refusal, await WalletSite.GetAsync($"{app.Url}/refusal?errors=a catch-all"));
        Assert.Matches(Refusal, await WalletSite.GetAsync($"{app.Url}/controller-refusal?errors=IExceptionHandler"));
        Assert.Matches("^400 .*invalid-id", await WalletSite.GetAsync($"{app.Url}/invalid-id?errors=a lambda"));

        Assert.Equal(["responded 409", "responded 409", "responded 400"], app.Journal.Seen);
        Assert.DoesNotContain(app.Journal.Log, line => line.Failure is not null);
        Assert.Matches("^500 .*Internal error", await WalletSite.GetAsync($"{app.Url}/later-bug?errors=a catch-all"));
    }

    [Fact]
    public async Task UseRoomRefusals_without_the_services_names_the_missing_call()
    {
        await using var app = WebFleet.CreateBuilder().Build();

        Assert.Contains("AddClusterActors", Assert.Throws<InvalidOperationException>(app.UseRoomRefusals).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_replaces_only_a_status_500_that_it_has_caused()
    {
        await using var app = await WalletSite.StartAsync(Hosting.Kestrel, pipeline => pipeline.Use(ReplyAsync));

        foreach (var reply in new[] { "nothing", "text", "stream", "unflushed", "file", "completed" })
        {
            Assert.Matches(Refusal, await WalletSite.GetAsync($"{app.Url}/refusal?status=500&reply={reply}"));
            Assert.Matches(reply == "nothing" ? "^422 .*] $" : "^422 .*] MZ$", await WalletSite.GetAsync($"{app.Url}/refusal?status=422&reply={reply}"));
        }

        foreach (var errors in new[] { "nothing", "UseExceptionHandler" })
        {
            Assert.Matches(Refusal, await WalletSite.GetAsync($"{app.Url}/refusal?reply=wrapped&errors={errors}"));
            Assert.Matches("^500 ", await WalletSite.GetAsync($"{app.Url}/refusal?reply=failed rollback&errors={errors}"));
        }
    }

    [Fact]
    public async Task A_request_log_outside_an_error_page_sees_the_refusal_also_if_one_endpoint_serves_both()
    {
        await using var app = await new Deployment<WalletHub>(Hosting.WithoutHubs)
        {
            Before = services => services.AddRoom<WalletRoom>(),
            Pipeline = pipeline =>
            {
                pipeline.Use(async (http, next) =>
                {
                    await next(http);
                    http.RequestServices.GetRequiredService<Journal>().Note($"responded {http.Response.StatusCode}");
                }).UseExceptionHandler("/error");
                pipeline.MapGet("/{page}", async (string page, IRooms rooms) => page == "error" ? "Sorry." : $"{await WalletSite.BookAsync(rooms, -1)}");
            },
        }.StartAsync();

        Assert.Matches("^409 .*funds", await WalletSite.GetAsync($"{app.Url}/pay"));
        Assert.Equal(["responded 409"], app.Journal.Seen);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("/error")]
    [InlineData("/status")]
    public async Task A_refusal_replaces_the_405_of_an_error_page_for_other_methods_but_not_that_of_the_application(string? statusPage)
    {
        await using var app = await new Deployment<WalletHub>(Hosting.WithoutHubs)
        {
            Before = services => services.AddRoom<WalletRoom>(),
            Pipeline = pipeline =>
            {
                pipeline.UseExceptionHandler("/error");
                if (statusPage is not null)
                    pipeline.UseStatusCodePagesWithReExecute(statusPage);
                pipeline.MapGet("/error", () => Results.Text("Read-only.", statusCode: 405));
                pipeline.Map("/status", () => "Sorry.");
                pipeline.Map("/pay", (IRooms rooms) => WalletSite.BookAsync(rooms, -1));
            },
        }.StartAsync();
        using var client = new HttpClient();

        using var response = await client.DeleteAsync(new Uri($"{app.Url}/pay"));

        Assert.Matches("^409 {.*funds.*}$", $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        Assert.Empty(response.Content.Headers.Allow);
        Assert.Matches("^405 .*Read-only", await WalletSite.GetAsync($"{app.Url}/pay"));
    }

    [Fact]
    public async Task A_refusal_keeps_the_405_of_a_fallback_controller()
    {
        await using var app = await new Deployment<WalletHub>(Hosting.WithoutHubs)
        {
            Before = services => services.AddRoom<WalletRoom>().AddControllers().AddApplicationPart(typeof(ReadOnlyController).Assembly),
            Pipeline = pipeline =>
            {
                pipeline.UseExceptionHandler("/no-such-page");
                pipeline.MapFallbackToController(nameof(ReadOnlyController.Show), "ReadOnly");
                pipeline.Map("/pay", (IRooms rooms) => WalletSite.BookAsync(rooms, -1));
            },
        }.StartAsync();

        Assert.Matches("^405 .*Read-only", await WalletSite.GetAsync($"{app.Url}/pay"));
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("a catch-all")]
    public async Task A_refusal_breaks_only_a_response_that_is_incomplete(string errors)
    {
        await using var app = await WalletSite.StartAsync(Hosting.Kestrel, pipeline => pipeline.MapGet("/late/{body}", RefuseLateAsync));

        foreach (var body in new[] { "completed", "events", "sized", "none" })
        {
            var response = await WalletSite.GetAsync($"{app.Url}/late/{body}?errors={errors}");
            await Eventually.HoldsAsync(() => app.Journal.Seen.Contains("ended"), "the request has ended");
            Assert.Equal(["ended"], Journal.Drain(app.Journal.Seen));
            Assert.Matches(body == "none" ? "^204 " : "^200 .*] MZ$", response);
        }

        foreach (var body in new[] { "open", "short" })
            Assert.Equal("aborted", await WalletSite.GetAsync($"{app.Url}/late/{body}?errors={errors}"));
        await Eventually.HoldsAsync(() => app.Journal.Seen.Count(note => note == "ended") >= 2, "both requests have ended");
        Assert.DoesNotContain(app.Journal.Log, line => line.Event == "ApplicationError");
    }

    private static async Task RefuseLateAsync(string body, HttpContext http, IRooms rooms, Journal journal)
    {
        var response = http.Response;
        http.Features.Set<IHttpRequestLifetimeFeature>(new WatchedLifetime(http.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>(), journal));
        response.OnCompleted(() => Task.Run(() => journal.Note("ended")));
        response.StatusCode = body == "none" ? 204 : 200;
        response.ContentType = body == "events" ? "text/event-stream" : "text/plain";
        response.ContentLength = body switch { "sized" => 2, "short" => 3, _ => null };
        await (body == "none" ? response.StartAsync() : response.WriteAsync("MZ"));
        if (body is "completed" or "events")
            await response.CompleteAsync();
        await WalletSite.BookAsync(rooms, -1);
    }

    private static async Task ReplyAsync(HttpContext http, RequestDelegate next)
    {
        var (response, body) = (http.Response, http.Response.Body);
        var refusal = await Assert.ThrowsAsync<RoomException>(() => next(http));
        response.StatusCode = http.Request.Query["status"] == "422" ? 422 : 500;
        string? reply = http.Request.Query["reply"];
        if (reply is "unflushed" or "completed")
            response.BodyWriter.Write("MZ"u8);
        await (reply switch
        {
            "text" => response.WriteAsync("MZ"),
            "stream" => body.WriteAsync("MZ"u8.ToArray()).AsTask(),
            "file" => response.SendFileAsync(typeof(WalletSite).Assembly.Location, offset: 0, count: 2),
            "completed" => response.CompleteAsync(),
            "wrapped" => throw new InvalidOperationException("The request has failed.", refusal),
            "failed rollback" => throw new TimeoutException(),
            _ => Task.CompletedTask,
        });
    }
}
