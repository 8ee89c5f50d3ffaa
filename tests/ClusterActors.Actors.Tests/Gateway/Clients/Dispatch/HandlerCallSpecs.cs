using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Threading.Tasks.Sources;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>What holds for every call into a handler, in every execution mode.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class HandlerCallSpecs
{
    private sealed class CountingSource : IValueTaskSource
    {
        private int _consumed;

        public int Consumed => Volatile.Read(ref _consumed);

        public void GetResult(short token) => Interlocked.Increment(ref _consumed);

        public ValueTaskSourceStatus GetStatus(short token) => ValueTaskSourceStatus.Succeeded;

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            throw new InvalidOperationException("It is complete.");
    }

    private sealed class UsersContext : SynchronizationContext;

    /// <summary>A scoped service that can only be disposed asynchronously.</summary>
    private sealed class UnitOfWork : IAsyncDisposable
    {
        private volatile bool _isDisposed;

        public bool IsDisposed => _isDisposed;

        public async ValueTask DisposeAsync()
        {
            await Task.Yield();
            _isDisposed = true;
        }
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AllModes), MemberType = typeof(DispatchScript))]
    public async Task Each_call_has_its_own_service_scope_until_it_completes(Mode mode)
    {
        var units = new ConcurrentQueue<UnitOfWork>();
        var script = new DispatchScript { Connected = Resolve, Disconnected = Resolve, Message = (client, _) => Resolve(client) };
        script.MessageAsync = async (client, text, _) =>
        {
            if (text == "await")
                await Task.Yield();
            Assert.Same(units.Last(), client.Services.GetRequiredService<UnitOfWork>());
            Assert.False(units.Last().IsDisposed);
        };
        await using var node = await script.StartAsync(mode, services: services => services.AddScoped<UnitOfWork>());

        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            await client.SendAsync(Wire.Text("a"), Wire.Text("await"), Wire.Text("b"), Wire.Close(1000));
            Assert.Equal(1000, (await client.ReadCloseAsync()).CloseCode);
        }

        await Eventually.EqualsAsync(5, () => units.Distinct().Count(unit => unit.IsDisposed), "scopes that were disposed");
        var failure = Assert.Throws<InvalidOperationException>(() => script.Clients.Single().Services);
        Assert.Contains("only during a call", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(node.Log, line => line.Contains("failed", StringComparison.Ordinal));

        void Resolve(IClient client) => units.Enqueue(client.Services.GetRequiredService<UnitOfWork>());
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AllModes), MemberType = typeof(DispatchScript))]
    public async Task No_call_sees_the_ambient_state_of_an_earlier_one(Mode mode)
    {
        var (tenant, leaks) = (new AsyncLocal<string>(), new ConcurrentQueue<string>());
        var script = new DispatchScript { Connected = CheckAndPollute, Disconnected = CheckAndPollute };
        script.Message = (client, text) =>
        {
            CheckAndPollute(client);
            client.Send(text == "fail" ? throw new InvalidOperationException(text) : text);
        };
        script.MessageAsync = async (_, text, _) =>
        {
            if (text == "await")
                await Task.Yield();
        };
        await using var node = await script.StartAsync(mode);

        for (var i = 1; i <= 3; i++)
        {
            using (var client = await FramePeer.OpenAsync(node.BusinessPort))
            {
                await client.SendAsync(Wire.Text("a"), Wire.Text("await"), Wire.Text("fail"));
                Assert.Equal(("a", "await"), (await client.ReadTextAsync(), await client.ReadTextAsync()));
                Assert.Equal(1011, (await client.ReadCloseAsync()).CloseCode);
            }

            await Eventually.EqualsAsync(i, () => script.Journal.Count(entry => entry == "disconnected"), "clients that have left");
        }

        Assert.Equal(3, script.Clients.Count);
        Assert.Empty(leaks);

        void CheckAndPollute(IClient client)
        {
            if (tenant.Value is not null || Activity.Current is not null || CultureInfo.CurrentCulture.NumberFormat.NumberDecimalSeparator == "!")
                leaks.Enqueue($"{tenant.Value} at client {client.Id}");
            tenant.Value = $"tenant {client.Id}";
            _ = new Activity("call").Start();
            var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
            culture.NumberFormat.NumberDecimalSeparator = "!";
            CultureInfo.CurrentCulture = culture;
        }
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AllModes), MemberType = typeof(DispatchScript))]
    public async Task A_synchronization_context_does_not_reach_another_client(Mode mode)
    {
        var script = new DispatchScript
        {
            Message = (client, _) =>
            {
                client.Send($"{SynchronizationContext.Current is UsersContext}");
                SynchronizationContext.SetSynchronizationContext(new UsersContext());
            },
        };
        await using var node = await script.StartAsync(mode);

        for (var i = 0; i < 2; i++)
        {
            using var client = await FramePeer.OpenAsync(node.BusinessPort);
            Assert.Equal("False", await client.AskTextAsync("?"));
        }
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task A_completed_value_task_is_consumed_exactly_once(Mode mode)
    {
        var source = new CountingSource();
        var script = new DispatchScript { MessageAsync = (_, _, _) => new ValueTask(source, 0) };
        await using var node = await script.StartAsync(mode);
        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            await client.SendAsync(Wire.Text("a"), Wire.Text("b"), Wire.Text("c"), Wire.Close(1000));
            await client.ReadCloseAsync();
        }

        await script.HasSeenAsync("disconnected");
        Assert.Equal(3, source.Consumed);
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task The_synchronous_connection_events_of_an_asynchronous_handler_are_called(Mode mode)
    {
        var script = new DispatchScript { Connected = client => client.Send("welcome") };
        await using var node = await script.StartAsync(mode);

        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
            Assert.Equal("welcome", await client.ReadTextAsync());

        await script.HasSeenAsync("disconnected");
        Assert.Equal(["disconnected"], script.Journal);
    }
}
