using ClusterActors.Actors.Data;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Testing;

/// <summary>What those who write handlers test with.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class TestWorkerSpecs
{
    private sealed class Curt : IGreetings
    {
        public string For(string name) => $"Yes, {name}?";
    }

    private sealed class Clerk(IGreetings greetings, TimeProvider time, ILogger<Clerk> log) : IAsyncBusinessHandler
    {
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            log.LogInformation("Serves {Name}", message.Text);
            client.Send($"{greetings.For(message.Text)} ({time.GetUtcNow():HH:mm})");
            return default;
        }
    }

    private sealed class Shop(TimeProvider time) : IBusinessHandler
    {
        private IBusinessHost? _host;

        public bool UsesData => true;

        public void Start(IBusinessHost host) => _host = host;

        public void OnMessage(IClient client, in ClientMessage message)
        {
            switch (message.Text)
            {
                case "time":
                    client.Send($"{time.GetUtcNow():HH:mm}");
                    break;
                case "fail":
                    throw new InvalidOperationException("out of stock");
                case "leave":
                    client.Close("we are closed");
                    break;
                case "keep":
                    client.Send(_host!.Data.PutAsync("apples", "5").Result.Refusal?.Msg ?? "kept");
                    break;
                case "read":
                    client.Send(_host!.Data.Read("apples") ?? "nothing");
                    break;
                case "bytes":
                    client.Send(MessageKind.Binary, new byte[10_000]);
                    break;
            }
        }
    }

    [Fact]
    public async Task A_test_client_gets_the_reply_of_the_handler()
    {
        await using var worker = await TestWorker.StartAsync(new EchoHandler());
        await using var client = await worker.ConnectAsync();

        Assert.Equal("hello", await client.AskAsync("hello"));
    }

    [Fact]
    public async Task The_clock_advances_only_when_the_test_advances_it()
    {
        var clock = new FakeTimeProvider(new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero));
        await using var worker = await TestWorker.StartAsync(new Shop(clock), clock);
        await using var client = await worker.ConnectAsync();

        Assert.Equal("12:00", await client.AskAsync("time"));
        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal("12:05", await client.AskAsync("time"));
    }

    [Fact]
    public async Task A_handler_can_store_entries_and_send_binary_messages()
    {
        await using var worker = await TestWorker.StartAsync(new Shop(TimeProvider.System));
        await using var client = await worker.ConnectAsync();

        Assert.Equal("nothing", await client.AskAsync("read"));
        Assert.Equal("kept", await client.AskAsync("keep"));
        Assert.Equal("5", await client.AskAsync("read"));
        await client.SendAsync("bytes");
        Assert.Equal((MessageKind.Binary, 10_000), await client.ReceiveMessageAsync() is var message ? (message.Kind, message.Payload.Length) : default);
    }

    [Fact]
    public async Task A_handler_exception_reaches_the_test_as_the_inner_exception_of_the_close()
    {
        await using var worker = await TestWorker.StartAsync(new Shop(TimeProvider.System));
        await using var client = await worker.ConnectAsync();

        var closed = await Assert.ThrowsAsync<ClientClosedException>(() => client.AskAsync("fail"));

        Assert.Equal(1011, closed.Code);
        Assert.Equal("out of stock", Assert.IsType<InvalidOperationException>(closed.InnerException).Message);
        Assert.Contains(worker.Log, line => line.Contains("The handler failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_receive_times_out_on_silence_and_throws_with_the_reason_on_a_close()
    {
        await using var worker = await TestWorker.StartAsync(new Shop(TimeProvider.System));
        await using var client = await worker.ConnectAsync();

        await Assert.ThrowsAsync<TimeoutException>(() => client.ReceiveAsync(within: TimeSpan.FromMilliseconds(1)));
        var closed = await Assert.ThrowsAsync<ClientClosedException>(() => client.AskAsync("leave"));

        Assert.Equal((1000, "we are closed"), (closed.Code, closed.Reason));
    }

    [Fact]
    public async Task Services_from_the_test_override_the_services_of_the_handler_assembly()
    {
        var clock = new FakeTimeProvider(new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero));
        await using var worker = await TestWorker.StartAsync<Clerk>(services => services.AddSingleton<IGreetings>(new Curt()), clock);
        await using var client = await worker.ConnectAsync();

        Assert.Equal("Yes, Bo? (12:00)", await client.AskAsync("Bo"));
        await Eventually.HoldsAsync(() => worker.Log.Any(line => line.Contains("Serves Bo", StringComparison.Ordinal)), "its log is that of the worker");
    }

    [Fact]
    public async Task Without_test_services_a_handler_gets_the_services_of_its_assembly()
    {
        await using var worker = await TestWorker.StartAsync<Greeter>();
        await using var client = await worker.ConnectAsync();

        Assert.Equal("Hello Bo", await client.AskAsync("Bo"));
    }

    [Fact]
    public async Task The_error_for_a_missing_service_names_it_and_shows_how_to_register_it()
    {
        var failure = await Assert.ThrowsAsync<StartupException>(() => TestWorker.StartAsync<Incomplete>());

        Assert.Contains(typeof(IMissing).FullName!, failure.Message, StringComparison.Ordinal);
        Assert.Contains("TestWorker.StartAsync<Incomplete>(services =>", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_setting_fails_startup_with_its_name() =>
        Assert.Contains("worker.threds", (await Assert.ThrowsAnyAsync<Exception>(() => TestWorker.StartAsync(new EchoHandler(), null, "worker.threds=1"))).Message, StringComparison.Ordinal);
}
