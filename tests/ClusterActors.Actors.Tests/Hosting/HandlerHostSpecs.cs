using System.Collections.Concurrent;
using ClusterActors.Actors.Worker;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>The hosted services of a handler that has no program of its own.</summary>
public sealed class HandlerHostSpecs
{
    private sealed class Journal : ConcurrentQueue<string>;

    private sealed class Handler(Journal journal) : IBusinessHandler, IDisposable
    {
        public void Start(IBusinessHost host) => journal.Enqueue("handler started");

        public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Text);

        public void Dispose() => journal.Enqueue("handler disposed");
    }

    private sealed class Migration(Journal journal, IHostApplicationLifetime lifetime) : IHostedService, IDisposable
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await Task.Yield();
            journal.Enqueue("service started");
            lifetime.ApplicationStarted.Register(() => journal.Enqueue("application started"));
            lifetime.ApplicationStopping.Register(() => journal.Enqueue("application stopping"));
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Enqueue("service stopped");
            return Task.CompletedTask;
        }

        public void Dispose() => journal.Enqueue("service disposed");
    }

    private sealed class Unstartable : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new IOException("the database is down");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Background(Task work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work;
    }

    [Fact]
    public async Task Hosted_services_start_before_the_handler_and_stop_before_it_is_disposed()
    {
        var journal = new Journal();
        await using (await TestWorker.StartAsync<Handler>(services => services.AddSingleton(journal).AddHostedService<Migration>()))
            await Eventually.HoldsAsync(() => journal.Contains("application started"), "the application has started");

        Assert.Equal(
            ["service started", "handler started", "application started", "application stopping", "service stopped", "handler disposed", "service disposed"],
            journal);
    }

    [Fact]
    public async Task A_hosted_service_that_cannot_start_fails_the_start_and_the_others_stop()
    {
        var journal = new Journal();

        var failure = await Assert.ThrowsAsync<StartupException>(() =>
            TestWorker.StartAsync<Handler>(services => services.AddSingleton(journal).AddHostedService<Migration>().AddHostedService<Unstartable>()));

        Assert.EndsWith("has a service that cannot start: the database is down.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["service started", "application stopping", "service stopped", "service disposed"], journal);
    }

    [Fact]
    public async Task A_background_service_that_fails_is_logged_and_the_node_leaves()
    {
        var work = new TaskCompletionSource();
        await using var worker = await TestWorker.StartAsync<Handler>(services => services.AddSingleton<Journal>().AddHostedService(_ => new Background(work.Task)));
        await using var client = await worker.ConnectAsync();
        Assert.Equal("hello", await client.AskAsync("hello"));

        work.SetException(new IOException("the queue is gone"));

        Assert.Equal(1001, (await Assert.ThrowsAsync<ClientClosedException>(() => client.ReceiveAsync())).Code);
        await Eventually.HoldsAsync(() => worker.Log.Any(line => line.Contains("the queue is gone", StringComparison.Ordinal)), "the exception is logged");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_hosted_service_that_does_not_stop_is_logged_and_abandoned()
    {
        var worker = await TestWorker.StartAsync<Handler>(services => services.AddSingleton<Journal>().AddHostedService(_ => new Background(new TaskCompletionSource().Task)));

        await worker.DisposeAsync();

        Assert.Contains(worker.Log, line => line.Contains("hosted services did not stop within 4 s", StringComparison.Ordinal));
    }
}
