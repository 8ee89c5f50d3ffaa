using System.Diagnostics;
using System.Globalization;
using System.Threading.Tasks.Sources;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>A call of <see cref="IClientGate"/> sees no ambient state of other calls and leaves none behind.</summary>
public sealed class GateIsolationSpecs
{
    /// <summary>Sets ambient state in every call, without an async method that would undo it.</summary>
    private sealed class Polluter : IBusinessHandler, IClientGate, IValueTaskSource<ClientAdmission>
    {
        private static readonly AsyncLocal<string> Tenant = new();
        private static readonly CultureInfo Marked = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        private int _consumed;

        public bool NeverBlocks => true;

        public int Consumed => Volatile.Read(ref _consumed);

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation)
        {
            if (Tenant.Value is not null || Activity.Current is not null || ReferenceEquals(CultureInfo.CurrentCulture, Marked))
                return ValueTask.FromResult(ClientAdmission.Refuse($"state of {Tenant.Value} has leaked"));
            Pollute("a gate");
            return new ValueTask<ClientAdmission>(this, 0);
        }

        public void OnMessage(IClient client, in ClientMessage message)
        {
            client.Send(Tenant.Value == "a gate" ? "leaked" : "clean");
            Pollute("a handler");
        }

        public ClientAdmission GetResult(short token)
        {
            Interlocked.Increment(ref _consumed);
            return ClientAdmission.Accept();
        }

        public ValueTaskSourceStatus GetStatus(short token) => ValueTaskSourceStatus.Succeeded;

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) => continuation(state);

        private static void Pollute(string source)
        {
            Tenant.Value = source;
            CultureInfo.CurrentCulture = Marked;
            new Activity(source).Start();
        }
    }

    [Fact]
    public async Task Each_call_starts_clean_and_its_result_is_consumed_once()
    {
        const int Clients = 10;
        var handler = new Polluter();
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker.readerWriters = 1", handler);

        for (var i = 0; i < Clients; i++)
        {
            using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
            await client.SendAsync(Wire.Masked("hello"));
            Assert.Equal("clean", await client.ReadTextAsync());
        }

        Assert.Equal(Clients, handler.Consumed);
    }
}
