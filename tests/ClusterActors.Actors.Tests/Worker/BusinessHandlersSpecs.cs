using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Backup.Handler;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Actors.Tests.Worker;

public class BusinessHandlersSpecs
{
    public sealed class Mine : IBusinessHandler
    {
        public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Kind, message.Payload);
    }

    public sealed class NeedsArguments(string argument) : IBusinessHandler
    {
        public void OnMessage(IClient client, in ClientMessage message) => client.Close(argument);
    }

    public sealed class Fails : IBusinessHandler
    {
        public Fails() => throw new InvalidOperationException("no database");

        public void OnMessage(IClient client, in ClientMessage message) => client.Close("");
    }

    public abstract class Unfinished : IBusinessHandler
    {
        public abstract void OnMessage(IClient client, in ClientMessage message);
    }

    private static IBusinessHandler Create(string name) => BusinessHandlers.Create(name, new OriginStores("worker-1", TimeProvider.System));

    [Fact]
    public void Built_in_handlers_are_found_by_short_name()
    {
        Assert.IsType<DataHandler>(Create("data"));
        Assert.IsType<EchoHandler>(Create("echo"));
        Assert.IsType<BroadcastHandler>(Create("broadcast"));
    }

    [Fact]
    public void A_custom_handler_is_found_by_its_type_name() =>
        Assert.IsType<Mine>(Create(typeof(Mine).AssemblyQualifiedName!));

    [Fact]
    public void A_handler_assembly_can_be_given_by_path() =>
        Assert.IsType<Mine>(Create($"{typeof(Mine).FullName}, {typeof(Mine).Assembly.Location}"));

    [Theory]
    [InlineData("Shop.Orders, Shop", "looked for Shop.Orders in ", "Shop.dll, which does not exist")]
    [InlineData("Shop.Orders, lib/Shop.dll", "looked for Shop.Orders in /", "lib/Shop.dll, which does not exist")]
    [InlineData("Shop.Orders, ClusterActors.Actors", "looked for Shop.Orders in ", "ClusterActors.Actors.dll, which has no such type")]
    [InlineData("Shop.Orders", "looked for Shop.Orders only in this program", "because no assembly follows")]
    public void The_error_for_a_missing_handler_names_the_type_and_the_searched_location(string name, string what, string where)
    {
        var failure = Assert.Throws<ArgumentException>(() => Create(name));

        Assert.Contains(what, failure.Message, StringComparison.Ordinal);
        Assert.Contains(where, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void NeverBlocks_is_false_by_default() =>
        Assert.False(((IBusinessHandler)new Mine()).NeverBlocks);

    [Theory]
    [InlineData("Echo", "no such type")] // names are case-sensitive
    [InlineData("Shop.Orders, Shop", "no such type")] // no such assembly
    [InlineData("Shop.Orders", "no such type")]
    [InlineData("System.String, System.Private.CoreLib", "does not implement IBusinessHandler")]
    [InlineData("a, b, c, d, e", "no such type")] // no name of a type at all
    [InlineData("[", "no such type")]
    [InlineData("", "no such type")]
    public void An_invalid_handler_name_is_refused_with_the_valid_choices(string name, string why)
    {
        var failure = Assert.Throws<ArgumentException>(() => Create(name));

        Assert.Contains($"worker.handler = \"{name}\": ", failure.Message, StringComparison.Ordinal);
        Assert.Contains(why, failure.Message, StringComparison.Ordinal);
        Assert.Contains("use data, store, chat, echo, broadcast, or ", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(NeedsArguments), "cannot be created")]
    [InlineData(typeof(Unfinished), "cannot be created")]
    [InlineData(typeof(Fails), "no database")]
    public void A_handler_that_cannot_be_created_is_refused_with_the_reason(Type type, string why)
    {
        var failure = Assert.Throws<ArgumentException>(() => Create(type.AssemblyQualifiedName!));

        Assert.Contains(why, failure.Message, StringComparison.Ordinal);
    }
}
