using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Commands and keys of HTTP requests against a real room. The specs of <c>command</c> in JavaScript are in live.specs.js.</summary>
public sealed class CommandSpecs(CommandSpecs.Bank bank) : IClassFixture<CommandSpecs.Bank>
{
    public sealed record Deposit(int Amount) : IRoomCall<int>;

    /// <summary>Deposits in another till, if it names one, and then refuses.</summary>
    public sealed record Regret(string? Other) : IRoomCall;

    [Room("till")]
    public sealed class TillRoom(IRooms rooms) : Room<int>
    {
        public async Task HandleAsync(Regret regret)
        {
            if (regret.Other is not null)
                await rooms.Get<TillRoom>(regret.Other).CallAsync(new Deposit(1));
            throw Refuse("Closed (sorry)");
        }

        public int Handle(Deposit deposit)
        {
            Save(deposit.Amount < 0 ? throw Refuse("Pay in (not out).", "negative") : State + deposit.Amount);
            return State;
        }

        protected override int Initial() => 0;
    }

    public sealed class TillHub(IRooms rooms, ConcurrentDictionary<string, int> attempts) : Hub
    {
        /// <summary>Deposits, and then has a fault in its first attempts.</summary>
        public async Task<int> Deposit(string id, int amount, string fault, int faults, string key)
        {
            var balance = await rooms.Get<TillRoom>(id).CallOnceAsync(new Deposit(amount), key);
            return (attempts.AddOrUpdate(key, 1, (_, count) => count + 1) > faults ? "" : fault) switch
            {
                "timeout" => throw new RoomException(RoomError.Timeout, "Late."),
                "bug" => throw new InvalidOperationException(),
                "close" => Close(),
                _ => balance,
            };
        }

        public Task Regret(string id, string? other, string key) => rooms.Get<TillRoom>(id).CallOnceAsync(new Regret(other), key);

        private int Close()
        {
            Context.Abort();
            return -1;
        }
    }

    public sealed class Bank : IAsyncLifetime, IDisposable
    {
        private readonly TemporaryFiles _data = new();
        private WebApplication _app = null!;

        public string Url => _app.Urls.Single();

        public async Task InitializeAsync()
        {
            var builder = WebFleet.CreateBuilder($"dataDirectory={_data.Root}");
            builder.Services.AddSingleton(new ConcurrentDictionary<string, int>()).AddRoom<TillRoom>().AddSignalR().AddMessagePackProtocol().AddClusterActors();
            _app = builder.Build();
            _app.MapHub<TillHub>("/till");
            _app.MapPost("/tills/{id}", (string id, Deposit deposit, [FromHeader(Name = "Idempotency-Key")] string key, IRooms rooms) =>
                rooms.Get<TillRoom>(id).CallOnceAsync(deposit, key));
            _app.MapPost("/tills/{id}/regrets", (string id, Regret regret, IRooms rooms) => rooms.Get<TillRoom>(id).CallAsync(regret));
            await _app.StartAsync().WaitAsync(Eventually.Limit);
        }

        public async Task DisposeAsync()
        {
            await _app.StopAsync();
            await _app.DisposeAsync();
        }

        public void Dispose() => _data.Dispose();
    }

    private readonly string _id = Guid.NewGuid().ToString();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Commands_wait_for_the_connection_and_take_effect_once_and_in_order_through_lost_replies(bool messagePack)
    {
        await using var connection = Create(messagePack);
        connection.Closed += _ => connection.StartAsync();
        var commands = Enumerable.Range(1, 100).Select(number => connection.CommandAsync<int>("Deposit", [_id, 1, "close", number == 90 ? 1 : 0])).ToList();

        await connection.StartAsync();

        Assert.Equal(Enumerable.Range(1, 100), await Task.WhenAll(commands));
    }

    [Theory]
    [InlineData("timeout")]
    [InlineData("bug")]
    public async Task A_command_is_repeated_after_an_unknown_outcome(string fault)
    {
        await using var connection = Create();
        await connection.StartAsync();

        Assert.Equal(5, await connection.CommandAsync<int>("Deposit", [_id, 5, fault, 1]));
    }

    [Fact]
    public async Task A_hub_tells_its_client_that_a_command_has_no_result_or_that_a_key_is_invalid()
    {
        await using var connection = Create();
        await connection.StartAsync();

        var failure = await Assert.ThrowsAsync<HubException>(() => connection.InvokeAsync("Deposit", _id, 5, "timeout", 1, "command(0123456789abcdef,1,1)"));
        var invalid = await Assert.ThrowsAsync<HubException>(() => connection.InvokeAsync("Deposit", _id, 5, "", 0, ""));

        Assert.EndsWith("(outcome-unknown)", failure.Message, StringComparison.Ordinal);
        Assert.EndsWith("(invalid-key)", invalid.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_has_its_reason_and_its_code_and_holds_up_no_other_command()
    {
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Deposit", [_id, -1, "", 0]));
        var unknown = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Missing", []));

        Assert.Equal(("Pay in (not out).", "negative", false), (refusal.Message, refusal.Code, refusal.MayHaveHappened));
        Assert.False(unknown.MayHaveHappened);
        Assert.Equal(2, await connection.CommandAsync<int>("Deposit", [_id, 2, "", 0]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_refusal_says_whether_a_call_to_another_room_may_have_happened(bool callsOther)
    {
        var other = callsOther ? $"{_id}-other" : null;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var connection = Create();
        await connection.StartAsync();

        var refusal = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Regret", [_id, other]));
        using var response = await http.PostAsJsonAsync($"{bank.Url}/tills/{_id}/regrets", new Regret(other));

        Assert.Equal(("Closed (sorry)", null, callsOther), (refusal.Message, refusal.Code, refusal.MayHaveHappened));
        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
        Assert.Equal(callsOther, (await response.Content.ReadAsStringAsync()).Contains("\"mayHaveHappened\":true", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_command_for_a_hub_method_without_a_parameter_for_the_key_says_what_is_missing()
    {
        await using var connection = Create();
        await connection.StartAsync();

        var failure = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Regret", [_id, null, "one too many"]));

        Assert.EndsWith("a string for the key.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_command_that_is_too_large_for_the_server_is_given_up_and_the_next_one_goes_on()
    {
        await using var connection = Create();
        connection.Closed += _ => connection.StartAsync();
        await connection.StartAsync();

        var large = connection.CommandAsync("Deposit", [_id, 1, new string('x', 40_000), 0]);
        var next = connection.CommandAsync<int>("Deposit", [_id, 2, "", 0]);

        Assert.Equal(2, await next.WaitAsync(Eventually.Limit));
        Assert.Contains("MaximumReceiveMessageSize", (await Assert.ThrowsAsync<CommandException>(() => large)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_without_a_connection_ends_at_its_timeout_its_cancellation_or_the_disposal()
    {
        using var cancel = new CancellationTokenSource();
        var connection = Create();
        var cancelled = connection.CommandAsync("Deposit", [], cancel: cancel.Token);
        var disposed = connection.CommandAsync("Deposit", []);

        var late = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Deposit", [], TimeSpan.FromMilliseconds(1)));
        await cancel.CancelAsync();
        await connection.DisposeAsync();

        Assert.Equal(("unavailable", false), (late.Code, late.MayHaveHappened));
        Assert.False((await Assert.ThrowsAsync<CommandCanceledException>(() => cancelled)).MayHaveHappened);
        Assert.True(cancelled.IsCanceled);
        Assert.IsType<ObjectDisposedException>((await Assert.ThrowsAsync<CommandException>(() => disposed)).InnerException);
    }

    [Fact]
    public async Task An_endpoint_runs_a_request_once_for_its_idempotency_key()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        Assert.Equal((HttpStatusCode.OK, "5"), await PostAsync(5, "a"));
        Assert.Equal((HttpStatusCode.OK, "5"), await PostAsync(5, "a"));
        Assert.Equal((HttpStatusCode.OK, "10"), await PostAsync(5, "b"));
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync(5, key: null)).Status);
        var reused = await PostAsync(6, "a");
        Assert.Equal(HttpStatusCode.Conflict, reused.Status);
        Assert.Contains("key-reused", reused.Body, StringComparison.Ordinal);
        var invalid = await PostAsync(5, new string('k', 257));
        Assert.Equal(HttpStatusCode.BadRequest, invalid.Status);
        Assert.Contains("1-256 bytes", invalid.Body, StringComparison.Ordinal);

        async Task<(HttpStatusCode Status, string Body)> PostAsync(int amount, string? key)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{bank.Url}/tills/{_id}") { Content = JsonContent.Create(new Deposit(amount)) };
            if (key is not null)
                request.Headers.Add("Idempotency-Key", key);
            using var response = await http.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    private HubConnection Create(bool messagePack = false)
    {
        var builder = new HubConnectionBuilder().WithUrl($"{bank.Url}/till", options => options.Proxy = new WebProxy());
        return (messagePack ? builder.AddMessagePackProtocol() : builder).Build();
    }
}
