using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>What a real hub tells a command of its outcome, and for which user it runs.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class CommandOutcomeSpecs(CommandOutcomeSpecs.Shop shop) : IClassFixture<CommandOutcomeSpecs.Shop>
{
    /// <summary>Adds to a purse. With 0 it only reads, and with less it is refused.</summary>
    public sealed record Add(int Amount, string Reason = "No.") : IRoomCall<int>;

    public sealed record Decline : IRoomCall;

    public sealed class NoException() : HubException("No. (no)");

    [Room("purse")]
    public sealed class PurseRoom : Room<int>
    {
        public int Handle(Add add)
        {
            if (add.Amount != 0)
                Save(add.Amount < 0 ? throw Refuse(add.Reason, "no") : State + add.Amount);
            return State;
        }

        public async Task HandleAsync(Decline decline)
        {
            await Task.Yield();
            throw Refuse("No.", "no");
        }

        protected override int Initial() => 0;
    }

    public sealed class PurseHub(IRooms rooms, ConcurrentDictionary<string, int> attempts) : Hub
    {
        /// <summary>Takes some steps. With "lose" among them, the first attempt ends with the loss of the connection.</summary>
        public async Task Run(string id, string steps, string key, IRooms services)
        {
            var purse = services.Get<PurseRoom>($"{id}/{Context.UserIdentifier}").As(Context.UserIdentifier);
            try
            {
                foreach (var step in steps.Split(' '))
                {
                    await (step switch
                    {
                        "read" => purse.CallAsync(new Add(0)),
                        "add" => purse.CallOnceAsync(new Add(1), key),
                        "add-elsewhere" => rooms.Get<PurseRoom>(id).CallOnceAsync(new Add(1), key),
                        "refuse" => purse.CallOnceAsync(new Add(-1), key),
                        "refuse-without-key" => purse.CallAsync(new Add(-1)),
                        "refuse-after-await" => purse.CallOnceAsync(new Decline(), key),
                        "throw" => throw new HubException("No. (no)"),
                        "throw-derived" => throw new NoException(),
                        "refuse-in-hub" => throw new RoomException(RoomError.Refused, "No.") { Code = "no" },
                        "queue-add" => QueueAsync(() => purse.CallAsync(new Add(1))),
                        "queue-refuse" => QueueAsync(() => purse.CallOnceAsync(new Add(-1), key)),
                        _ => Task.CompletedTask,
                    });
                }
            }
            finally
            {
                if (steps.Contains("lose", StringComparison.Ordinal) && attempts.TryAdd(key, 1))
                    Context.Abort();
            }
        }

        public Task Refuse(string id, string reason, string key) => rooms.Get<PurseRoom>(id).CallOnceAsync(new Add(-1, reason), key);

        [Authorize("quota")]
        public Task Metered(string id, bool isAllowed, string key) => Refuse(id, "No.", key);

        public string? Echo(object value, string key) => Context.ConnectionId;

        public string? WhoAmI() => Context.UserIdentifier;

        // Like the reader of a channel, this runs outside the flow of the hub method.
        private static Task QueueAsync(Func<Task> call)
        {
            using (ExecutionContext.SuppressFlow())
                return Task.Run(call);
        }
    }

    public sealed class Shop : IAsyncLifetime, IDisposable
    {
        private sealed class UserFromHeader : IUserIdProvider
        {
            public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Headers["User"];
        }

        private readonly TemporaryFiles _data = new();

        public WebApplication App { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            var builder = WebFleet.CreateBuilder($"dataDirectory={_data.Root}");
            builder.Services.AddSingleton(new ConcurrentDictionary<string, int>()).AddSingleton<IUserIdProvider, UserFromHeader>();
            builder.Services.AddRoom<PurseRoom>().AddSignalR().AddMessagePackProtocol().AddClusterActors();
            builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolver = Contract.CardContext.Default);
            builder.Services.AddAuthorizationBuilder().AddPolicy("quota", policy => policy.RequireAssertion(async check =>
            {
                var call = (HubInvocationContext)check.Resource!;
                await call.ServiceProvider.GetRequiredService<IRooms>().Get<PurseRoom>("quota").CallAsync(new Add(1));
                return (bool)call.HubMethodArguments[1]!;
            }));
            builder.Services.Configure<RoomOptions>(rooms => rooms.MaxCallBytes = 20_000);
            App = builder.Build();
            App.MapHub<PurseHub>("/purse");
            App.MapGet("/me", (HttpContext http) => http.GetUserIdentifier());
            App.MapGet("/charge", async (string steps, IRooms rooms) =>
            {
                foreach (var step in steps.Split(','))
                {
                    var call = new Add(step == "add" ? 1 : -1, step == "large" ? new string('a', 30_000) : "No.");
                    await rooms.Get<PurseRoom>("shared").CallOnceAsync(call, step == "no-key" ? "" : $"{Guid.NewGuid()}");
                }
            });
            await App.StartAsync().WaitAsync(Eventually.Limit);
        }

        public async Task DisposeAsync()
        {
            await App.StopAsync();
            await App.DisposeAsync();
        }

        public void Dispose() => _data.Dispose();
    }

    private sealed class UsersAndGuests : IUserIdProvider
    {
        public string GetUserId(HubConnectionContext connection) => connection.User.Identity?.Name ?? $"guest-{connection.ConnectionId}";
    }

    /// <summary>Fails the poll that brings the result of a command. The exception of a token provider takes the same way.</summary>
    private sealed class FailingReplies(HttpMessageHandler inner, Func<bool> fails) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            var isResult = (await response.Content.ReadAsStringAsync(cancellationToken)).Contains("\"result\"", StringComparison.Ordinal);
            return isResult && fails() ? throw new JsonException("The token's reply is no JSON.") : response;
        }
    }

    private readonly string _id = Guid.NewGuid().ToString();
    private IDictionary<string, string> _headers = null!;

    [Theory]
    [InlineData("refuse-after-await", false)]
    [InlineData("read refuse", false)]
    [InlineData("refuse", false)]
    [InlineData("refuse-in-hub", false)]
    [InlineData("add refuse-in-hub", true)]
    [InlineData("throw", true)]
    [InlineData("throw-derived", true)]
    [InlineData("queue-add throw", true)]
    [InlineData("queue-add queue-refuse", true)]
    [InlineData("add-elsewhere refuse", true)]
    [InlineData("add throw", true)]
    [InlineData("refuse lose", true)]
    [InlineData("read refuse lose", true)]
    [InlineData("refuse-without-key lose", true)]
    [InlineData("refuse-after-await lose", true)]
    public async Task A_refused_command_has_not_happened_only_if_that_is_proven(string steps, bool mayHaveHappened)
    {
        await using var connection = Create();
        connection.Closed += _ => connection.StartAsync();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Run", [_id, steps]));

        Assert.Equal(("No.", "no", mayHaveHappened), (refusal.Message, refusal.Code, refusal.MayHaveHappened));
    }

    [Theory]
    [InlineData("ann", "bo", false)]
    [InlineData(null, "bo", true)]
    public async Task A_command_is_not_repeated_for_another_user(string? first, string second, bool messagePack)
    {
        await using var connection = Create(builder => _ = messagePack ? builder.AddMessagePackProtocol() : builder, first);
        var closed = new TaskCompletionSource();
        connection.Closed += _ => Task.FromResult(closed.TrySetResult());
        await connection.StartWithRetryAsync();
        var command = connection.CommandAsync("Run", [_id, "add lose"]);
        await closed.Task.WaitAsync(Eventually.Limit);

        _headers["User"] = second;
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => command);
        Assert.Equal(("user-changed", true), (refusal.Code, refusal.MayHaveHappened));
        Assert.Equal((1, 0), (await BalanceAsync(first), await BalanceAsync(second)));
        await connection.CommandAsync("Run", [_id, "add"]);
        Assert.Equal(1, await BalanceAsync(second));
    }

    [Fact]
    public async Task A_refusal_has_a_form_that_older_clients_read()
    {
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<HubException>(() => connection.InvokeAsync("Refuse", _id, "No.", "command(0123456789abcdef,1,1)"));
        var own = await Assert.ThrowsAsync<HubException>(() => connection.InvokeAsync("Run", _id, "throw", "command(0123456789abcdef,2,2)"));

        Assert.Matches(@"^An unexpected error occurred invoking '[^']*' on the server\. HubException: No\. \(no\)$", refusal.Message);
        Assert.EndsWith("HubException: No. (no; may have happened)", own.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "No.")]
    [InlineData(false, "Failed to invoke 'Metered' because user is unauthorized")]
    public async Task A_command_whose_policy_has_changed_a_room_may_have_happened(bool isAllowed, string reason)
    {
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Metered", [_id, isAllowed]));
        var next = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Missing", []));

        Assert.Equal((reason, true, false), (refusal.Message, refusal.MayHaveHappened, next.MayHaveHappened));
    }

    [Theory]
    [InlineData(257, 1, "invalid-id", "1-256 bytes")]
    [InlineData(1, 30_000, "too-large", "the limit is 20000")]
    public async Task Invalid_input_is_refused_with_its_limit_and_has_not_happened(int idLength, int reasonLength, string code, string limit)
    {
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(
            () => connection.CommandAsync("Refuse", [new string('a', idLength), new string('a', reasonLength)]));

        Assert.Equal((code, false), (refusal.Code, refusal.MayHaveHappened));
        Assert.Contains(limit, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_provider_that_throws_like_a_serializer_does_not_end_a_command()
    {
        var failures = 0;
        await using var connection = new HubConnectionBuilder().WithAutomaticReconnect(new RetryForever())
            .WithUrl($"{shop.App.Urls.Single()}/purse", HttpTransportType.LongPolling, options => options.HttpMessageHandlerFactory = inner =>
                new FailingReplies(inner, () => Interlocked.Increment(ref failures) == 1))
            .Build();
        await connection.StartWithRetryAsync();

        await connection.CommandAsync("Run", [_id, "add"], Eventually.Limit);

        Assert.Equal((2, 1), (failures, await BalanceAsync(user: null)));
    }

    [Theory]
    [InlineData("/charge?steps=refuse", 409, "no", false)]
    [InlineData("/charge?steps=add,refuse", 409, "no", true)]
    [InlineData("/charge?steps=no-key", 400, "invalid-key", false)]
    [InlineData("/charge?steps=large", 413, "too-large", false)]
    public async Task A_problem_response_states_whether_its_request_has_changed_a_room(string path, int status, string code, bool mayHaveHappened)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var response = await http.GetAsync(new Uri(shop.App.Urls.Single() + path));

        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(
            (status, code, mayHaveHappened),
            ((int)response.StatusCode, problem.GetProperty("code").GetString(), problem.GetProperty("mayHaveHappened").GetBoolean()));
    }

    [Fact]
    public void A_user_who_is_named_by_the_connection_id_is_anonymous_outside_a_hub()
    {
        var provider = new UsersAndGuests();

        Assert.Null(provider.GetUserIdentifier(new ClaimsPrincipal()));
        Assert.Equal("ann", provider.GetUserIdentifier(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")]))));
    }

    [Fact]
    public async Task The_words_of_a_refusal_do_not_steer_the_client()
    {
        const string reason = "The server closed the connection with the following error: none.";
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Refuse", [_id, reason], Eventually.Limit));

        Assert.Equal((reason, "no", false), (refusal.Message, refusal.Code, refusal.MayHaveHappened));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_argument_that_cannot_be_serialized_fails_only_its_own_command(bool messagePack)
    {
        await using var connection = Create(builder => _ = messagePack ? builder.AddMessagePackProtocol() : builder);
        await connection.StartAsync();
        var before = connection.ConnectionId;

        var invalid = connection.CommandAsync("Echo", ["first", messagePack ? new Action(() => { }) : double.NaN]);
        var next = connection.CommandAsync<string>("Echo", [1], Eventually.Limit);

        Assert.Equal(before, await next);
        var failure = await Assert.ThrowsAsync<CommandException>(() => invalid);
        Assert.Equal(("invalid-argument", false), (failure.Code, failure.MayHaveHappened));
    }

    [Theory]
    [InlineData("MessagePack")]
    [InlineData("JSON")]
    [InlineData("JSON with a fixed list of types")]
    public async Task An_argument_that_only_the_default_options_cannot_serialize_is_sent(string protocol)
    {
        await using var connection = Create(builder => _ = protocol == "MessagePack" ? builder.AddMessagePackProtocol() : builder.AddJsonProtocol(json =>
        {
            json.PayloadSerializerOptions.NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals;
            if (protocol != "JSON")
                json.PayloadSerializerOptions.TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(OnlyPublicTypes);
        }));
        await connection.StartAsync();
        var before = connection.ConnectionId;

        Assert.Equal(before, await connection.CommandAsync<string>("Echo", [double.NaN], Eventually.Limit));

        static void OnlyPublicTypes(JsonTypeInfo type) => _ = type.Type.IsVisible ? type : throw new NotSupportedException();
    }

    [Fact]
    public async Task An_endpoint_names_a_user_as_a_hub_does()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { { "User", "ann" } } };
        await using var connection = Create(user: "ann");
        await connection.StartAsync();

        Assert.Equal(("ann", "ann"), (await connection.InvokeAsync<string>("WhoAmI"), await http.GetStringAsync(new Uri($"{shop.App.Urls.Single()}/me"))));
    }

    private Task<int> BalanceAsync(string? user) => shop.App.Services.GetRequiredService<IRooms>().Get<PurseRoom>($"{_id}/{user}").CallAsync(new Add(0));

    private HubConnection Create(Action<IHubConnectionBuilder>? configure = null, string? user = null)
    {
        var builder = new HubConnectionBuilder().WithUrl($"{shop.App.Urls.Single()}/purse", options =>
        {
            options.Proxy = new WebProxy();
            _headers = options.Headers;
            if (user is not null)
                _headers["User"] = user;
        });
        configure?.Invoke(builder);
        return builder.Build();
    }
}
