using System.Collections.Concurrent;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>A single instance whose users name themselves in the query. The user <c>boss</c> meets the policy <c>staff</c>.</summary>
public class RoomHubSite(Action<WebApplicationBuilder> configure, Action<WebApplication> map) : IAsyncLifetime, IAsyncDisposable
{
    private sealed class QueryLogin(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Request.Query["user"] is [{ Length: > 0 } user]
            ? AuthenticateResult.Success(new(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, user), new(ClaimTypes.Role, user)], "query")), "query"))
            : AuthenticateResult.NoResult());
    }

    private sealed class ErrorLog(ConcurrentQueue<string> errors) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            errors.Enqueue($"{formatter(state, exception)} {exception?.Message}");

        public void Dispose()
        {
        }
    }

    private readonly TemporaryFiles _data = new();
    private bool _isRunning;

    public WebApplication App { get; private set; } = null!;

    /// <summary>The warnings and errors of the log, with the messages of their exceptions.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    public static Task<JsonElement> CallAsync(HubConnection page, string? type, string? id, string? name, string input = "{}") =>
        page.CommandAsync<JsonElement>("ClusterActors.Call", [type, id, name, JsonElement.Parse(input)]).WaitAsync(Eventually.Limit);

    public static Task<JsonElement> ViewAsync(HubConnection page, string type, string? id) =>
        page.StreamAsync<JsonElement>("ClusterActors.Watch", type, id).Select(patch => patch[0].GetProperty("value"))
            .FirstAsync().AsTask().WaitAsync(Eventually.Limit);

    public static Task<List<JsonElement>> EntriesAsync(HubConnection page, string type, string? id, int count) =>
        page.StreamAsync<JsonElement>("ClusterActors.Follow", type, id, 0).Take(count)
            .Select(entry => entry.EnumerateObject().Single(member => member.Name.Equals("value", StringComparison.OrdinalIgnoreCase)).Value)
            .ToListAsync().AsTask().WaitAsync(Eventually.Limit);

    /// <summary>Builds the application and maps its hubs, without starting it.</summary>
    public RoomHubSite Build()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={_data.Root}");
        builder.Logging.Services.AddSingleton<ILoggerProvider>(_ => new ErrorLog(Errors));
        builder.Services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, QueryLogin>("query", null);
        builder.Services.AddAuthorizationBuilder()
            .AddPolicy("staff", policy => policy.RequireRole("boss"))
            .AddPolicy("namesake", policy => policy.RequireAssertion(request => request.Resource is PageCaller by && by.RoomId == by.User));
        builder.Services.AddSignalR().AddClusterActors();
        configure(builder);
        map(App = builder.Build());
        return this;
    }

    public async Task InitializeAsync()
    {
        await Build().App.StartAsync().WaitAsync(Eventually.Limit);
        _isRunning = true;
    }

    public async Task<HubConnection> ConnectAsync(string? user, string path = "/rooms", HttpTransportType transport = HttpTransportType.WebSockets)
    {
        var connection = new HubConnectionBuilder().WithUrl($"{App.Urls.Single()}{path}?user={user}", transport).Build();
        await connection.StartAsync().WaitAsync(Eventually.Limit);
        return connection;
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_isRunning)
            await App.StopAsync();
        _isRunning = false;
        await App.DisposeAsync();
        _data.Dispose();
    }
}
