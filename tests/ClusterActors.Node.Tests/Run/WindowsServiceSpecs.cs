using ClusterActors.Node.Run;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Node.Tests.Run;

/// <summary>The parts of the Windows service that do not need Windows.</summary>
public class WindowsServiceSpecs
{
    [Fact]
    public async Task A_stop_request_reaches_the_node_and_the_service_stops_after_the_node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime, Manual>();
        using var host = builder.Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        var (started, ended) = (new TaskCompletionSource<CancellationToken>(), new TaskCompletionSource<int>());

        var service = WindowsService.RunInAsync(host, stop => started.TrySetResult(stop) ? ended.Task : throw new InvalidOperationException(), CancellationToken.None);
        var stop = await started.Task.WaitAsync(Eventually.Limit);
        lifetime.StopApplication();

        Assert.True(stop.IsCancellationRequested);
        Assert.False(lifetime.ApplicationStopped.IsCancellationRequested);
        ended.SetResult(4);
        Assert.Equal(4, await service.WaitAsync(Eventually.Limit));
        Assert.True(lifetime.ApplicationStopped.IsCancellationRequested);
    }

    [Theory]
    [InlineData("[ERROR][12:00][worker] failed\n    at Shop.Greeter", LogLevel.Error)]
    [InlineData("[WARNING][12:00][worker] slow", LogLevel.Warning)]
    [InlineData("""{"time":"2026-01-02T12:00:00.000Z","level":"warning","message":"slow"}""", LogLevel.Warning)]
    [InlineData("[INFO][12:00][worker] a client sent [ERROR]", LogLevel.Information)]
    public void A_log_line_becomes_one_entry_with_its_level(string line, LogLevel level)
    {
        var log = new Entries();
        using var writer = new LoggingWriter(log, LogLevel.Information);

        writer.WriteLine(line);
        writer.Write("in ");
        writer.Write("pieces\r\n\n");

        Assert.Equal([(level, line), (LogLevel.Information, "in pieces")], log);
    }

    // The default lifetime would take over the signals of the test process.
    private sealed class Manual : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Entries : List<(LogLevel, string)>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add((logLevel, formatter(state, exception)));
    }
}
