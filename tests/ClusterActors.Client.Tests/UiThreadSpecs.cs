using System.Collections.Concurrent;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>The client in a desktop program, whose UI thread may wait for a call.</summary>
public class UiThreadSpecs
{
    /// <summary>Runs what is posted to it, unless it is blocked.</summary>
    private sealed class UiContext : SynchronizationContext
    {
        public bool IsBlocked { get; init; }

        public TaskCompletionSource Posted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Post(SendOrPostCallback d, object? state)
        {
            Posted.TrySetResult();
            if (IsBlocked)
                return;
            ThreadPool.QueueUserWorkItem(_ =>
            {
                SetSynchronizationContext(this);
                d(state);
            });
        }

        public T Run<T>(Func<T> call)
        {
            var before = Current;
            SetSynchronizationContext(this);
            try
            {
                return call();
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        /// <summary>Starts a call here, and fails if the call needs this context to complete.</summary>
        public async Task WaitForAsync(Func<Task> call)
        {
            var running = Run(call);
            Assert.Same(running, await Task.WhenAny(Posted.Task, running).WaitAsync(Eventually.Limit));
            await running;
        }
    }

    private sealed class ViewModel
    {
        internal SynchronizationContext? Owner { get; } = SynchronizationContext.Current;
    }

    [Fact]
    public async Task A_JSON_value_is_constructed_in_the_context_of_the_caller()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.ReadFrameAsync();
            await connection.SendTextAsync("ok=1&seq=1&version=1.1.17&value={}");
            await connection.FinishAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.AllocateUntilClosed(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);
        await using var store = new FleetClient(managers, Managers.Patient).OpenStore(Eventually.Limit);
        var ui = new UiContext();

        var model = await ui.Run(() => store.GetJsonAsync<ViewModel>("draft"));

        Assert.Same(ui, model!.Owner);
    }

    [Fact]
    public async Task Calls_to_the_store_return_while_the_UI_thread_waits()
    {
        await using var worker = ScriptedServer.Start(ServeUpdateAsync);
        await using var manager = ScriptedServer.Start(connection => Managers.AllocateUntilClosed(connection, worker.Address));
        var (ui, managers) = (new UiContext { IsBlocked = true }, Managers.ClientOf(manager.Address));
        var store = ui.Run(() => new FleetClient(managers, Managers.Patient).OpenStore(Eventually.Limit));

        await ui.WaitForAsync(() => store.AddAsync("count"));
        await ui.WaitForAsync(() => store.DisposeAsync().AsTask());
        await ui.WaitForAsync(() => managers.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task A_session_connects_receives_and_closes_while_the_UI_thread_waits()
    {
        await using var worker = ScriptedServer.Start(connection => Managers.Reply(connection, "hello you"));
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);
        var (ui, session) = (new UiContext { IsBlocked = true }, new FleetClient(managers, Managers.Patient).Open());
        var events = session.ListenAsync().GetAsyncEnumerator();

        await ui.WaitForAsync(() => events.MoveNextAsync().AsTask());
        await ui.WaitForAsync(() => session.SendAsync("hello"));
        await ui.WaitForAsync(() => events.MoveNextAsync().AsTask());
        Assert.Equal("hello you", Assert.IsType<SessionEvent.Received>(events.Current).Message.Text);
        await ui.WaitForAsync(() => events.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task A_store_is_disposed_of_while_its_token_callback_waits_for_the_UI_thread()
    {
        await using var manager = ScriptedServer.Start(connection => Managers.AllocateUntilClosed(connection, ScriptedServer.Nobody()));
        await using var managers = Managers.ClientOf(manager.Address);
        var ui = new UiContext { IsBlocked = true };
        var store = ui.Run(() => new FleetClient(managers, new() { Token = _ => new("token") }).OpenStore());
        await ui.Posted.Task.WaitAsync(Eventually.Limit);

        await new UiContext { IsBlocked = true }.WaitForAsync(() => store.DisposeAsync().AsTask());

        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.GetAsync("count"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_callbacks_of_a_store_run_in_the_context_or_on_the_scheduler_of_the_caller(bool hasScheduler)
    {
        await using var worker = ScriptedServer.Start(ServeUpdateAsync);
        await using var manager = ScriptedServer.Start(connection => Managers.AllocateUntilClosed(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);
        var (ui, scheduler) = hasScheduler ? (null, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler) : (new UiContext(), TaskScheduler.Default);
        var seen = new ConcurrentQueue<(SynchronizationContext?, TaskScheduler)>();

        await Task.Factory.StartNew(() => ui?.Run(UpdateAsync) ?? UpdateAsync(), CancellationToken.None, TaskCreationOptions.None, scheduler).Unwrap();

        Assert.Equal([(ui, scheduler), (ui, scheduler)], seen);

        async Task UpdateAsync()
        {
            await using var store = new FleetClient(managers, Managers.Patient with { Token = _ => new(Note()) }).OpenStore(Eventually.Limit);
            await store.UpdateJsonAsync<string>("draft", _ => Note());
        }

        string Note()
        {
            seen.Enqueue((SynchronizationContext.Current, TaskScheduler.Current));
            return "text";
        }
    }

    [Fact]
    public async Task The_callbacks_of_each_connection_attempt_run_in_the_context_of_the_listener()
    {
        await using var worker = ScriptedServer.Start(connection => connection.ReadAsync(1), connection => connection.ReadAsync(1));
        var allocation = $"action=1000&ip=127.0.0.1&port={worker.Address.Port}&node=alpha&lease=tok_1&expires=10&url=wss://{worker.Address}/";
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, allocation, allocation));
        await using var managers = Managers.ClientOf(manager.Address);
        var (first, second, seen) = (new UiContext(), new UiContext(), new ConcurrentQueue<SynchronizationContext?>());
        var settings = new ClientSettings
        {
            ConfigureTls = options =>
            {
                seen.Enqueue(SynchronizationContext.Current);
                options.LocalCertificateSelectionCallback = (_, _, _, _, _) =>
                {
                    seen.Enqueue(SynchronizationContext.Current);
                    return null!;
                };
            },
        };
        var time = new FakeTimeProvider();
        await using var events = new FleetClient(managers, settings, time).Open().ListenAsync().GetAsyncEnumerator();

        await first.Run(() => events.MoveNextAsync().AsTask());
        var pause = Assert.IsType<SessionEvent.Lost>(events.Current).Pause;
        var retry = second.Run(() => events.MoveNextAsync().AsTask());
        time.Advance(pause);
        await retry.WaitAsync(Eventually.Limit);

        Assert.Equal([first, first, second, second], seen);
    }

    private static async Task ServeUpdateAsync(ScriptedConnection connection)
    {
        await connection.AcceptAsync();
        await connection.ReadFrameAsync();
        await connection.SendTextAsync("ok=0&seq=1&code=not-found&msg=none");
        await connection.ReadFrameAsync();
        await connection.SendTextAsync("ok=1&seq=2&version=1.1.17&acks=one");
        await connection.FinishAsync();
    }
}
