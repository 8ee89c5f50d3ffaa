using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.Hosting.Logging;
using ClusterActors.Actors.Logs;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ClusterActors.Actors.Tests.Hosting;

public class HostLoggerSpecs
{
    private sealed class Recorder(ConcurrentQueue<string> categories, string category = "") : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => new Recorder(categories, categoryName);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            categories.Enqueue(category);

        public void Dispose()
        {
        }
    }

    private const string Released = "Akka.Event.DummyClassForStringSources";

    [Theory]
    [InlineData(LogLevel.Information, "Other", LogLevel.None, "ClusterActors.Actors.Membership.Remote")]
    [InlineData(LogLevel.Information, "ClusterActors", LogLevel.Warning, null)]
    [InlineData(LogLevel.Information, Released, LogLevel.Warning, null)]
    [InlineData(LogLevel.Information, "Akka", LogLevel.Warning, null)]
    [InlineData(LogLevel.Warning, "Akka", LogLevel.Information, Released)]
    public async Task A_line_without_a_type_gets_a_category_and_still_obeys_filters_for_its_released_one(
        LogLevel usual, string filtered, LogLevel level, string? category)
    {
        var categories = new ConcurrentQueue<string>();
        using var recorder = new Recorder(categories);
        using var factory = LoggerFactory.Create(log => log.AddProvider(recorder).SetMinimumLevel(usual).AddFilter(filtered, level));
        using var system = ActorSystem.Create("logs", ActorSystemSetup.Create(new LoggerFactorySetup(factory)));
        var logger = system.ActorOf(Props.Create<HostLogger>());

        logger.Tell(new Info("remoting (akka://logs)", typeof(DummyClassForStringSources), "text"));
        await logger.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);

        Assert.Equal(category, categories.SingleOrDefault());
    }
}
