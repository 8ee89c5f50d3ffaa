using System.Diagnostics;
using System.Text.Json;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestRooms;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>
/// Counter rooms are incremented through three workers while workers fail. With <c>CLUSTERACTORS_ROOMS_CHAOS=full</c> there are
/// 1,000 rooms, a freeze lasts 20 seconds, and each fault hits the leader, the shard coordinator and a third worker.
/// </summary>
[Trait("Category", "Soak")]
public sealed class RoomChaosSpecs(ITestOutputHelper output)
{
    private enum Fault
    {
        Kill,
        Freeze,
        Partition,
        Stop,
    }

    private enum Victim
    {
        Leader,
        Coordinator,
        Other,
    }

    private static readonly bool IsFull = Environment.GetEnvironmentVariable("CLUSTERACTORS_ROOMS_CHAOS") == "full";
    private static readonly int RoomCount = IsFull ? 1000 : 60;
    private static readonly TimeSpan MinFreeze = TimeSpan.FromSeconds(IsFull ? 20 : 0);

    private static readonly (Fault Fault, Victim Victim)[] Steps = IsFull
        ? [.. Enum.GetValues<Victim>().SelectMany(victim => Enum.GetValues<Fault>().Select(fault => (fault, victim)))]
        : [(Fault.Stop, Victim.Coordinator), (Fault.Kill, Victim.Leader), (Fault.Freeze, Victim.Coordinator), (Fault.Partition, Victim.Other)];

    [SkippableFact]
    public async Task Every_counter_equals_its_acknowledged_calls_and_every_alarm_fires()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await using var network = await IsolatedNetwork.CreateAsync(4);
        await using var fleet = new RoomFleet(["b1", "b2", "b3", "w4"], network);
        await ProcessFleet.StartAsync(fleet.Members.Take(3));
        await fleet.IsWholeAsync();
        var load = new CounterLoad(fleet.Members, RoomCount, TimeSpan.FromMilliseconds(IsFull ? 10 : 50));
        await using (load)
        {
            await fleet.AllReplyAsync(load);
            foreach (var (fault, victim) in Steps)
                await RunAsync(fleet, network, load, fault, victim);
            await AddWorkerAsync(fleet, load);
        }

        await CheckAsync(fleet, load);
    }

    private async Task RunAsync(RoomFleet fleet, IsolatedNetwork network, CounterLoad load, Fault fault, Victim victim)
    {
        var (coordinator, leader) = (await fleet.IsWholeAsync(), (await fleet.HolderAsync()).Member);
        var member = victim switch
        {
            Victim.Leader => leader,
            Victim.Coordinator => coordinator,
            _ => fleet.Members.First(other => other != leader && other != coordinator),
        };
        var (errors, watch) = (load.Errors.Count, Stopwatch.StartNew());
        load.TakeSlowest();
        await (fault switch
        {
            Fault.Kill => member.KillAsync(),
            Fault.Freeze => member.PauseAsync(),
            Fault.Partition => fleet.IsolateAsync(member),
            _ => StopAsync(member),
        });

        await fleet.AllReplyAsync(load);
        output.WriteLine($"{fault} {member.Node} (leader {leader.Node}, coordinator {coordinator.Node}): slowest call {load.TakeSlowest().TotalSeconds:0.0} s");
        if (fault == Fault.Stop)
            Assert.True(load.Errors.Count == errors, $"{string.Join('\n', load.Errors.Skip(errors).Take(3))}\n{fleet.Context()}");
        if (fault == Fault.Freeze && watch.Elapsed < MinFreeze)
            await Task.Delay(MinFreeze - watch.Elapsed);

        watch.Restart();
        await network.MendAsync();
        await member.HealAsync();
        await fleet.IsWholeAsync();
        output.WriteLine($"  rejoined after {watch.Elapsed.TotalSeconds:0.0} s; {load.Errors.Count - errors} calls failed");
        await TakesItsShareAsync(fleet, member);
        await fleet.AllReplyAsync(load);

        static async Task StopAsync(FleetMember member)
        {
            await member.StopAsync();
            Assert.Contains("has handed over its rooms", member.Output, StringComparison.Ordinal);
        }
    }

    private async Task AddWorkerAsync(RoomFleet fleet, CounterLoad load)
    {
        var errors = load.Errors.Count;
        load.TakeSlowest();
        await fleet["w4"].StartAsync();
        await fleet.IsWholeAsync();
        await TakesItsShareAsync(fleet, fleet["w4"]);
        await fleet.AllReplyAsync(load);
        output.WriteLine($"Add w4: slowest call {load.TakeSlowest().TotalSeconds:0.0} s");
        Assert.Empty(load.Errors.Skip(errors));
    }

    private static Task TakesItsShareAsync(RoomFleet fleet, FleetMember member) => Eventually.HoldsAsync(
        async () => await fleet.AskAsync(new RoomsRequest()) is { Workers.Count: > 0 } view
            && view.Workers.Where(worker => worker.Node == member.Node).Sum(worker => worker.Types[0].Live) > view.Workers.Average(worker => worker.Types[0].Live) / 3,
        () => $"{member.Node} runs its share of the rooms\n{fleet.Context()}");

    /// <summary>Reads the stored states. That starts no room, so the alarms have to fire by themselves.</summary>
    private async Task CheckAsync(RoomFleet fleet, CounterLoad load)
    {
        var acknowledged = load.Acknowledged();
        Assert.Empty(load.Duplicates);
        var (alarms, extra) = (0, 0L);
        for (var room = 0; room < RoomCount; room++)
        {
            var (request, counter) = (new RoomsRequest { Type = "counter", Id = CounterLoad.NameOf(room) }, new Counter());
            await Eventually.HoldsAsync(
                async () => (await fleet.AskAsync(request))?.Stored is { Problem: null } stored
                    && (counter = JsonSerializer.Deserialize<Counter>(stored.State.Span, JsonSerializerOptions.Web)!).AlarmsFired == counter.AlarmsSet
                    && stored.Alarms.Count == 0,
                () => $"every alarm of {request.Id} has fired once: {counter}\n{fleet.Context()}");
            var calls = acknowledged[room].Count();
            Assert.InRange(counter.Value, Math.Max(calls, acknowledged[room].Max()), calls + load.UnknownOf(room));
            Assert.True(counter.AlarmsFired > 0);
            (alarms, extra) = (alarms + counter.AlarmsFired, extra + counter.Value - calls);
        }

        output.WriteLine($"{acknowledged.Sum(room => room.Count())} calls acknowledged, {Enumerable.Range(0, RoomCount).Sum(load.UnknownOf)} unknown of which {extra} took effect, {alarms} alarms fired");
    }
}
