using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Exchange;

/// <summary>Business code of two workers that talk to each other, over real links.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ExchangeBetweenWorkersSpecs
{
    private static ScriptedHandler Answering(Func<string, ExchangeMessage, ExchangeReply> answer) => new(neverBlocks: false) { Exchange = answer };

    [Fact]
    public async Task A_request_reaches_a_worker_by_name_or_address_and_returns_its_reply()
    {
        var (first, second) = (new ScriptedHandler(false), Answering((from, message) => message.Kind == MessageKind.Text ? $"{from}: {message.Text}" : ExchangeReply.Of(message)));
        await using var fleet = await ExchangeFleet.StartAsync(first, second);

        Assert.Equal("w-1: how = many & ü?", (await first.Host.ExchangeAsync("w-2", "how = many & ü?")).Text);
        Assert.Equal("w-1: x", (await first.Host.ExchangeAsync($"127.0.0.1:{fleet.Second.ClusterPort}", "x")).Text);

        var large = new byte[1024 * 1024];
        Random.Shared.NextBytes(large);
        Assert.Equal(large, (await first.Host.ExchangeAsync("w-2", new ExchangeMessage(MessageKind.Binary, large))).Answer!.Payload.ToArray());
    }

    [Fact]
    public async Task Requests_reach_a_new_worker_whose_id_looks_like_an_address()
    {
        var asking = new ScriptedHandler(false);
        await using var manager = await TestNode.StartManagerAsync();
        await using var first = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = w-1", asking, time: new());
        var id = $"127.0.0.1:{FreePort.Next()}";
        await using var second = await TestNode.StartWorkerAsync([manager.ClusterPort], $"node = \"{id}\"", Answering((_, _) => "second"));
        await Fleet.ShowsAsync(manager.ClusterPort, "w-1", "up");
        await Fleet.ShowsAsync(manager.ClusterPort, id, "up");

        // The clock stands still, so only a request can refresh the list of workers.
        await Eventually.HoldsAsync(
            async () => (await asking.Host.ExchangeAsync(id, "?").WaitAsync(Eventually.Limit)).Answer?.Text == "second", () => "the worker answers");
    }

    [Fact]
    public async Task A_restarted_worker_whose_id_is_its_address_is_dialed_without_the_leader()
    {
        var (asking, port) = (new ScriptedHandler(false), FreePort.Next());
        var id = $"127.0.0.1:{port}";
        await using var manager = await TestNode.StartManagerAsync();
        await using var first = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = w-1", asking, time: new());
        await using var third = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = w-3", Answering((_, _) => "w-3"));
        await Fleet.ShowsAsync(manager.ClusterPort, "w-3", "up");
        var questions = (IInternalActorRef)await first.System.ActorSelection("/user/gateway/questions").ResolveOne(Eventually.Limit);
        await using (await StartAsync("before"))
        {
            // The lookup of w-3 also lists the other worker.
            Assert.Equal("w-3", (await asking.Host.ExchangeAsync("w-3", "?")).Text);
            Assert.Equal("before", (await asking.Host.ExchangeAsync(id, "?")).Text);
            questions.Suspend();
        }

        await using var restarted = await StartAsync("after");

        Assert.Equal("after", (await asking.Host.ExchangeAsync(id, "?").WaitAsync(Eventually.Limit)).Text);
        questions.Resume();

        async Task<TestNode> StartAsync(string answer)
        {
            var node = await TestNode.StartWorkerAsync([manager.ClusterPort], $"node = \"{id}\", clustersPort = {port}", Answering((_, _) => answer));
            await Fleet.ShowsAsync(manager.ClusterPort, id, "up");
            return node;
        }
    }

    [Fact]
    public async Task A_worker_that_has_moved_since_it_was_listed_is_reached_at_the_first_attempt()
    {
        var asking = new ScriptedHandler(false);
        await using var manager = await TestNode.StartManagerAsync();
        await using var first = await StartAsync("w-1", asking);
        await using var third = await StartAsync("w-3", Answering((_, _) => "w-3"));
        await using (await StartAsync("w-2", Answering((_, _) => "before")))
        {
            // This lookup also lists w-2, at the address that it is about to leave.
            Assert.Equal("w-3", (await asking.Host.ExchangeAsync("w-3", "?")).Text);
        }

        await using var moved = await StartAsync("w-2", Answering((_, _) => "after"));

        Assert.Equal("after", (await asking.Host.ExchangeAsync("w-2", "?")).Text);

        async Task<TestNode> StartAsync(string name, ScriptedHandler handler)
        {
            var node = await TestNode.StartWorkerAsync([manager.ClusterPort], $"node = {name}", handler);
            await Fleet.ShowsAsync(manager.ClusterPort, name, "up");
            return node;
        }
    }

    [Fact]
    public async Task Requests_arrive_once_each_and_in_order()
    {
        var seen = new ConcurrentQueue<string>();
        var first = new ScriptedHandler(false);
        await using var fleet = await ExchangeFleet.StartAsync(first, Answering((_, message) =>
        {
            seen.Enqueue(message.Text);
            return message.Text;
        }));
        string[] sent = [.. Enumerable.Range(0, 2000).Select(i => $"{i}")];

        var replies = await Task.WhenAll(sent.Select(text => first.Host.ExchangeAsync("w-2", text)));

        Assert.Equal(sent, replies.Select(reply => reply.Text));
        Assert.Equal(sent, seen);
    }

    [Fact]
    public async Task Workers_whose_handlers_wait_for_each_other_both_get_their_answers()
    {
        ScriptedHandler first = null!, second = null!;
        using var both = new Barrier(2);
        first = Waiting("w-2", () => first);
        second = Waiting("w-1", () => second);
        await using var fleet = await ExchangeFleet.StartAsync(first, second);
        using var one = await FramePeer.OpenAsync(fleet.First.BusinessPort);
        using var other = await FramePeer.OpenAsync(fleet.Second.BusinessPort);

        await one.SendTextAsync("a");
        await other.SendTextAsync("b");

        Assert.Equal("w-2 has a", await one.ReadTextAsync());
        Assert.Equal("w-1 has b", await other.ReadTextAsync());

        ScriptedHandler Waiting(string to, Func<ScriptedHandler> own) => new(neverBlocks: false)
        {
            Message = (client, text) =>
            {
                both.SignalAndWait(Eventually.Limit);
                client.Say(own().Host.ExchangeAsync(to, text).GetAwaiter().GetResult().Text);
            },
            Exchange = (_, message) => $"{own().Host.Node} has {message.Text}",
        };
    }

    [Fact]
    public async Task Each_kind_of_failed_exchange_has_a_specific_error_code()
    {
        var first = new ScriptedHandler(false);
        await using var fleet = await ExchangeFleet.StartAsync(first, Answering((_, message) => message.Text switch
        {
            "no" => ExchangeReply.Refuse("not today"),
            "fail" => throw new InvalidOperationException("no database"),
            _ => ExchangeReply.Of(new ExchangeMessage(MessageKind.Binary, new byte[2 * 1024 * 1024])),
        }));
        var nobody = $"127.0.0.1:{FreePort.Next()}";

        async Task<(string?, string)> AskAsync(string to, ExchangeMessage message)
        {
            var reply = await first.Host.ExchangeAsync(to, message);
            Assert.False(reply.IsAnswered);
            Assert.Throws<InvalidOperationException>(() => reply.Text);
            return (reply.Code, reply.Reason!);
        }

        Assert.Equal(("refused", "not today"), await AskAsync("w-2", "no"));
        Assert.Equal("internal", (await AskAsync("w-2", "fail")).Item1);
        await fleet.Second.HasLoggedAsync("The handler failed for an exchange with w-1 (ScriptedHandler, failure 1 since the start)");
        Assert.Equal("out-of-range", (await AskAsync("w-2", "much")).Item1);
        Assert.Equal("out-of-range", (await AskAsync("w-2", new ExchangeMessage(MessageKind.Binary, new byte[2 * 1024 * 1024]))).Item1);
        Assert.Equal("unknown-node", (await AskAsync("w-3", "x")).Item1);
        Assert.Equal("bad-request", (await AskAsync("a\nb", "x")).Item1);
        Assert.Equal("unreachable", (await AskAsync(nobody, "x")).Item1);
        Assert.Equal("unknown-action", (await AskAsync($"127.0.0.1:{fleet.Manager.ClusterPort}", "x")).Item1);
        Assert.Equal("refused", (await AskAsync("w-1", "itself")).Item1);
    }

    [Fact]
    public async Task SendToFleet_reaches_every_client_and_TellWorkers_reaches_the_other_handlers()
    {
        var told = new ConcurrentQueue<string>();
        ScriptedHandler first = null!;
        first = new ScriptedHandler(neverBlocks: true) { Message = (_, text) => first.Host.SendToFleet(text) };
        await using var fleet = await ExchangeFleet.StartAsync(first, Answering((from, message) =>
        {
            told.Enqueue($"{from}: {message.Text}");
            return "";
        }));
        using var here = await FramePeer.OpenAsync(fleet.First.BusinessPort);
        using var there = await FramePeer.UpgradeAsync(fleet.Second.BusinessPort);
        await Eventually.EqualsAsync(1, () => ((IBusinessHost)first.Host).ClientCount, "clients here");

        for (var i = 0; i < 100; i++)
            await here.SendTextAsync($"{i}");

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal($"{i}", await here.ReadTextAsync());
            Assert.Equal($"{i}", await there.ReadTextAsync());
        }

        Assert.True(first.Host.TellWorkers("news"));
        await Eventually.HoldsAsync(() => told.SequenceEqual(["w-1: news"]), "the other worker's business code has the news, once");
    }
}
