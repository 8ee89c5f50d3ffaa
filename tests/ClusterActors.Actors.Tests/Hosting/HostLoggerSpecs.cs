using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.Hosting.Logging;
using ClusterActors.Core.Logs;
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

    [Theory]
    [InlineData("Other", "ClusterActors.Actors.Membership.Remote")]
    [InlineData("ClusterActors", null)]
    public async Task A_line_without_a_type_gets_a_category_of_ClusterActors(string filtered, string? category)
    {
        var categories = new ConcurrentQueue<string>();
        using var recorder = new Recorder(categories);
        using var factory = LoggerFactory.Create(log => log.AddProvider(recorder).AddFilter(filtered, LogLevel.Warning));
        using var system = ActorSystem.Create("logs", ActorSystemSetup.Create(new LoggerFactorySetup(factory)));
        var logger = system.ActorOf(Props.Create<HostLogger>());

        logger.Tell(new Info("remoting (akka://logs)", typeof(DummyClassForStringSources), "text"));
        await logger.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);

        Assert.Equal(category, categories.SingleOrDefault());
    }
}
