using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Tests.Exchange;

/// <summary>Content that comes from other workers, and business code that awaits before it answers.</summary>
public class ExchangeActorSpecs : ActorKit
{
    private sealed class Awaiting : IAsyncBusinessHandler
    {
        public ConcurrentDictionary<string, TaskCompletionSource<ExchangeReply>> Answers { get; } = new();

        public ConcurrentQueue<string> Seen { get; } = new();

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => default;

        public async ValueTask<ExchangeReply> OnExchangeAsync(string from, ExchangeMessage message)
        {
            Seen.Enqueue(message.Text);
            return message.Text.StartsWith("wait", StringComparison.Ordinal) ? await Answers.GetOrAdd(message.Text, _ => new()).Task : message.Text;
        }
    }

    /// <summary>Reports the ambient state that each call finds, and changes it.</summary>
    private sealed class Polluting : IBusinessHandler
    {
        public static AsyncLocal<string> Tenant { get; } = new();

        public ConcurrentQueue<(string?, SynchronizationContext?, bool)> Found { get; } = new();

        public void OnMessage(IClient client, in ClientMessage message)
        {
        }

        public ExchangeReply OnExchange(string from, ExchangeMessage message)
        {
            Pollute();
            return "";
        }

        public void OnMessageGap(MessageGap gap) => Pollute();

        private void Pollute()
        {
            Found.Enqueue((Tenant.Value, SynchronizationContext.Current, CultureInfo.CurrentCulture.NumberFormat.NumberDecimalSeparator == "#"));
            Tenant.Value = "earlier call";
            SynchronizationContext.SetSynchronizationContext(new SynchronizationContext());
            CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = "#" } };
        }
    }

    private IActorRef Start(IBusinessHandler handler) => Sys.ActorOf(ExchangeActor.Props(new ExchangeSettings
    {
        Gateway = ActorRefs.Nobody,
        Node = "w-1",
        Handler = handler,
        Failures = new HandlerFailures(Log, handler.GetType().Name),
        ToClients = (_, _) => { },
        ThreadProps = WorkerThreadActor.Props,
        MaxThreads = 1,
        ResendTimeout = TimeSpan.FromSeconds(30),
        ResendMemory = 0,
        Time = TimeProvider.System,
    }));

    [Fact]
    public async Task Each_call_starts_without_ambient_state()
    {
        Polluting.Tenant.Value = "the thread that started the node";
        var handler = new Polluting();
        var exchange = Start(handler);

        for (var i = 0; i < 3; i++)
        {
            exchange.Tell(new ExchangeLinkEvents.RequestReceived(TestActor, "w-2", new ExchangeRequest(IsText: true, default)));
            exchange.Tell(new ExchangeCommands.NotifyHandler(new MessageGap { From = "w-2" }));
        }

        await Eventually.EqualsAsync(6, () => handler.Found.Count, "calls");
        Assert.All(handler.Found, found => Assert.Equal((null, null, false), found));
    }

    [Fact]
    public void A_reply_can_be_printed_with_or_without_an_answer()
    {
        Assert.Equal("ExchangeReply { Code = refused, Reason = not today }", ExchangeReply.Refuse("not today").ToString());
        Assert.Contains("Text = 12", ExchangeReply.FromString("12").ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_awaiting_exchange_call_frees_its_thread_and_preserves_the_order_per_sender()
    {
        var handler = new Awaiting();
        var exchange = Start(handler);
        var (patient, other) = (CreateTestProbe(), CreateTestProbe());
        ExchangeLinkEvents.RequestReceived Of(Akka.TestKit.TestProbe link, string text) => new(link, "w-2", new ExchangeRequest(IsText: true, Encoding.UTF8.GetBytes(text)));

        exchange.Tell(Of(patient, "wait"));
        exchange.Tell(Of(patient, "behind"));
        exchange.Tell(Of(other, "quick"));

        Assert.Equal("quick", (await other.ExpectMsgAsync<ExchangeLinkCommands.Answer>()).Reply.Text);
        Assert.DoesNotContain("behind", handler.Seen);
        handler.Answers["wait"].SetResult("done");
        Assert.Equal("done", (await patient.ExpectMsgAsync<ExchangeLinkCommands.Answer>()).Reply.Text);
        Assert.Equal("behind", (await patient.ExpectMsgAsync<ExchangeLinkCommands.Answer>()).Reply.Text);
    }
}
