using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Contract;

[ApiController]
public sealed class CardsController : ControllerBase
{
    [HttpGet("/controller")]
    [ResponseCache(Duration = 600)]
    public Card Get(string how) => EndpointContractSpecs.Respond(HttpContext, how);
}

/// <summary>Runs the scenarios of endpoints and controllers on plain ASP.NET Core and with ClusterActors, and compares them.</summary>
public sealed partial class EndpointContractSpecs
{
    private sealed class SeeingStartup : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
            app => next(app.Use((http, inner) => SeeAsync("startup", http, inner)));
    }

    private sealed class SeeingMvcFilter(Journal journal) : IAsyncActionFilter, IExceptionFilter
    {
        public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next) =>
            journal.Note($"the action filter sees {(await next()).Exception?.GetType().Name}");

        public void OnException(ExceptionContext context) => journal.Note($"the exception filter sees {context.Exception.GetType().Name}");
    }

    private sealed class HandlerOfEverything(Journal journal) : IExceptionHandler
    {
        public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
        {
            journal.Note($"the exception handler sees {exception.GetType().Name}");
            await httpContext.Response.WriteAsync("Sorry.", cancellationToken);
            return true;
        }
    }

    public static Card Respond(HttpContext http, string how)
    {
        http.Response.Cookies.Append("login", "ann");
        return GuestHub.FailureOf(how) is { } failure ? throw failure : new Card { HolderName = "Änn <b>", Day = DayOfWeek.Monday };
    }

    [Theory]
    [InlineData(Hosting.Kestrel, "nothing", true)]
    [InlineData(Hosting.Kestrel, "UseExceptionHandler", false)]
    [InlineData(Hosting.Kestrel, "an IExceptionHandler", true)]
    [InlineData(Hosting.OwnTransport, "an error page", true)]
    [InlineData(Hosting.WithoutHubs, "nothing", false)]
    [InlineData(Hosting.WithoutHubs, "an IExceptionHandler", false)]
    [InlineData(Hosting.WithoutHubs, "the developer page", true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Endpoints_behave_as_on_plain_ASP_NET_Core(Hosting hosting, string handler, bool areBeforeOurs)
    {
        var plain = await RunAsync(Hosting.Plain, handler, areBeforeOurs);

        var ours = await RunAsync(hosting, handler, areBeforeOurs);

        ours.AssertAgreesWith(plain, hosting);
        foreach (var path in new[] { "endpoint", "controller" })
        {
            Assert.Matches("^409 .*funds.* no cookie, not cached$", ours.Of($"request {path} with a refusal: client"));
            Assert.Contains("middleware catches RoomException", ours.Of($"request {path} with a refusal: application"), StringComparison.Ordinal);
            Assert.Equal(handler == "the developer page", ours.Of($"request {path} with a refusal: log") != "");
        }
    }

    private static async Task<Transcript> RunAsync(Hosting hosting, string handler, bool areBeforeOurs)
    {
        await using var app = await new Deployment<TillHub>(hosting)
        {
            Environment = handler == "the developer page" ? "Development" : "Production",
            Before = services => AddParts(hosting == Hosting.Plain ? services : services.AddRoom<TillRoom>(), handler, areBeforeOurs),
            After = services => AddParts(services, handler, !areBeforeOurs),
            Pipeline = pipeline => Map(pipeline, handler),
        }.StartAsync();
        var transcript = new Transcript(app.Journal);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { BaseAddress = new Uri(app.Url) };
        foreach (var path in new[] { "endpoint", "controller" })
        {
            foreach (var how in new[] { "a result", "a bug", "an ArgumentException", "a refusal" })
                await transcript.RecordAsync($"request {path} with {how}", () => GetAsync(client, $"/{path}?how={how}"));
            await transcript.RecordAsync($"request {path} without its argument", () => GetAsync(client, $"/{path}"));
        }

        await transcript.RecordAsync("request to no endpoint", () => GetAsync(client, "/missing"));
        return transcript;
    }

    private static void AddParts(IServiceCollection services, string handler, bool isDue)
    {
        if (!isDue)
            return;
        services.AddTransient<IStartupFilter, SeeingStartup>().ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, CardContext.Default);
        });
        services.AddControllers(mvc => mvc.Filters.Add<SeeingMvcFilter>()).AddApplicationPart(typeof(CardsController).Assembly)
            .AddJsonOptions(json => json.JsonSerializerOptions.Converters.Add(new JsonStringEnumConverter()));
        if (handler != "nothing")
            services.AddProblemDetails();
        if (handler == "an IExceptionHandler")
            services.AddExceptionHandler<HandlerOfEverything>();
    }

    private static void Map(WebApplication app, string handler)
    {
        if (handler == "an error page")
            app.UseExceptionHandler("/error");
        else if (handler is "UseExceptionHandler" or "an IExceptionHandler")
            app.UseExceptionHandler();
        app.UseWhen(http => http.Request.Path != "/error", branch => branch.Use((http, next) => SeeAsync("middleware", http, next)));
        app.MapGet("/error", () => "Sorry.");
        app.MapControllers();
        app.MapGet("/endpoint", Respond).WithName("card").AddEndpointFilter(async (call, next) =>
        {
            var result = await next(call);
            call.HttpContext.RequestServices.GetRequiredService<Journal>().Note($"the endpoint filter commits {result?.GetType().Name}");
            return result;
        });
    }

    private static async Task SeeAsync(string name, HttpContext http, RequestDelegate next)
    {
        var journal = http.RequestServices.GetRequiredService<Journal>();
        try
        {
            await next(http);
            journal.Note($"{name} commits {(name == "middleware" ? http.GetEndpoint()?.RequestDelegate?.Method.Module.Name : "")}");
        }
        catch (Exception failure)
        {
            journal.Note($"{name} catches {failure.GetType().Name}");
            throw;
        }
    }

    // The last chunk of a body is sent when all middleware has ended.
    private static async Task<object?> GetAsync(HttpClient client, string path)
    {
        using var response = await client.GetAsync(new Uri(path, UriKind.Relative));
        var body = Variable().Replace(await response.Content.ReadAsStringAsync(), "");
        return $"{(int)response.StatusCode} {response.Content.Headers.ContentType?.MediaType} {body} "
            + $"{(response.Headers.Contains("Set-Cookie") ? "a" : "no")} cookie, {(response.Headers.CacheControl?.MaxAge is null ? "not " : "")}cached";
    }

    [GeneratedRegex(@"""trace_?[Ii]d"":""[^""]*""|,""exception"":.*", RegexOptions.Singleline)]
    private static partial Regex Variable();
}
