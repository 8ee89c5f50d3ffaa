using System.Text.Json;
using ClusterActors.Node.Tests.Manual;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Upgrades a fleet of the previous release one node at a time, while its rooms call each other across the versions.</summary>
public sealed class RoomUpgradeSpecs
{
    private const int RoomCount = 30;

    // The handler speaks the protocol of CounterLoad. Each call passes three rooms: two of them await the next, and the last one sends.
    private const string Source = """
        using ClusterActors.Actors.Worker;
        using ClusterActors.Rooms;
        using Microsoft.Extensions.DependencyInjection;

        public sealed record Add(int Step) : IRoomCall<long>;
        public sealed record Note : IRoomCall;

        [Room("relay")]
        public sealed class RelayRoom(IRooms rooms) : Room<long>
        {
            protected override long Initial() => 0;

            public async Task<long> HandleAsync(Add call)
            {
                var next = $"{Id}+";
                if (call.Step < 2)
                    await rooms.Get<RelayRoom>(next).CallAsync(new Add(call.Step + 1));
                else
                    Send<RelayRoom>(next, new Note());
                if (Random.Shared.NextDouble() < FAILURES)
                    throw new IOException("The mail server does not reply.");
                Save(State + 1);
                return State;
            }

            public void Handle(Note note) => Save(State + 1);
        }

        public sealed class RelayHandler(IRooms rooms) : IBusinessHandler
        {
            public static void ConfigureServices(IServiceCollection services) => services.AddRoom<RelayRoom>();

            public void OnMessage(IClient client, in ClientMessage message) => _ = CallAsync(client, message.Text.Split(' '));

            private async Task CallAsync(IClient client, string[] words)
            {
                try
                {
                    client.Send($"{words[0]} ok {await AddAsync(rooms.Get<RelayRoom>(words[1]))}");
                }
                catch (RoomException failure)
                {
                    client.Send($"{words[0]} {(failure.MayHaveHappened ? "unknown" : "failed")} {failure.Message}");
                }
            }

            private static async Task<long> AddAsync(IRoomRef room)
            {
                for (var key = Guid.NewGuid().ToString(); ; await Task.Delay(100))
                {
                    try
                    {
                        return await (FAILURES > 0 ? room.CallOnceAsync(new Add(0), key) : room.CallAsync(new Add(0)));
                    }
                    catch (RoomException failure) when (failure.Message.Contains("mail server"))
                    {
                    }
                }
            }
        }
        """;

    [SkippableFact]
    public Task An_upgrade_loses_no_call_between_rooms_and_doubles_no_one_way_call() => ReplaceNodesAsync(failures: "0", [[]]);

    [SkippableFact]
    [Trait("Category", "Soak")]
    public Task Calls_that_fail_and_are_retried_take_effect_once_through_an_upgrade_and_back() =>
        ReplaceNodesAsync(failures: "0.3", [[], PreviousRelease.Outer]);

    /// <param name="failures">How likely each room is to throw after its call to the next one, as C#.</param>
    /// <param name="releases">The commands that replace all nodes, one after the other.</param>
    private static async Task ReplaceNodesAsync(string failures, string[][] releases)
    {
        using var folder = new ScratchFolder();
        var libraries = Directory.GetFiles(Path.GetDirectoryName(PreviousRelease.Node)!, "ClusterActors.*.dll");
        var handler = UserCode.Compile(Path.Combine(folder.Path, "Relay.dll"), Source.Replace("FAILURES", failures, StringComparison.Ordinal), libraries);
        await using var fleet = new RoomFleet(["b1", "b2", "b3"], settings: $"worker.handler=\"RelayHandler, {handler}\"");
        foreach (var member in fleet.Members)
            member.Outer = PreviousRelease.Outer;
        await ProcessFleet.StartAsync(fleet.Members);

        var load = new CounterLoad(fleet.Members, RoomCount, TimeSpan.FromMilliseconds(50));
        await using (load)
        {
            await ServesAsync(fleet, load);
            foreach (var (release, member) in releases.SelectMany(_ => fleet.Members, (release, member) => (release, member)))
            {
                await member.StopAsync();
                member.Outer = release;
                await member.StartAsync();
                await ServesAsync(fleet, load);
            }
        }

        Assert.True(load.Errors.Count == 0, $"{string.Join('\n', load.Errors.Take(3))}\n{fleet.Context()}");
        Assert.Empty(load.Duplicates);
        var acknowledged = load.Acknowledged();
        for (var room = 0; room < RoomCount; room++)
        {
            var id = CounterLoad.NameOf(room);
            long[] counts = [];
            await Eventually.HoldsAsync(
                async () => (counts = await Task.WhenAll(Enumerable.Range(0, 4).Select(step => CountAsync(fleet, id + new string('+', step))))) is [> 0, ..]
                    && counts[0] <= counts[1] && counts[1] <= counts[2] && counts[2] == counts[3],
                () => $"the calls of {id} have reached all rooms behind it: {string.Join(", ", counts)}\n{fleet.Context()}");
            Assert.InRange(counts[0], acknowledged[room].Count(), acknowledged[room].Count() + load.UnknownOf(room));
            Assert.InRange(counts[2] - counts[0], 0, load.UnknownOf(room));
        }
    }

    /// <summary>Waits until each node runs rooms, and every room has then replied.</summary>
    private static async Task ServesAsync(RoomFleet fleet, CounterLoad load)
    {
        await fleet.IsWholeAsync();
        await Eventually.HoldsAsync(
            async () => await fleet.AskAsync(new RoomsRequest()) is { Workers.Count: 3 } view
                && view.Workers.All(worker => worker.Types.Sum(type => type.Live) > RoomCount / 3),
            () => $"each node runs its share of the rooms\n{fleet.Context()}");
        await fleet.AllReplyAsync(load);
    }

    private static async Task<long> CountAsync(RoomFleet fleet, string id) =>
        (await fleet.AskAsync(new RoomsRequest { Type = "relay", Id = id }))?.Stored is { Problem: null, State.IsEmpty: false } stored
            ? JsonSerializer.Deserialize<long>(stored.State.Span)
            : 0;
}
