using ClusterActors;
using ClusterActors.Benchmarks.Hubs;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

// usage: [application] [worker] [calls] [memory] [stream] [pairs] [crowds] [join] [stall]      (no mode or no part named: all)
//        live
//        metrics
//        offers
var server = args switch
{
    ["serve-worker", var port, .. var settings] => Server.RunWorkerAsync(port, settings),
    ["serve-application", var port, .. var settings] => Server.RunKestrelAsync<BenchHub>(port, settings, signalR => signalR.AddClusterActors()),
    ["serve-unmeasured", var port, .. var settings] =>
        Server.RunKestrelAsync<BenchHub>(port, settings, signalR => Server.RemoveMeasurement(signalR.AddClusterActors().Services)),
    ["serve-live", var port, .. var settings] =>
        Server.RunKestrelAsync<LiveHub>(port, settings, signalR => signalR.AddClusterActors().Services.AddRoom<BoardRoom>()),
    ["serve-offers", var port, .. var settings] => Server.RunKestrelAsync(
        port, settings, signalR => signalR.AddClusterActors().Services.AddRoom<TallyRoom>().AddRoom<ExistingTallyRoom>(), OfferScenarios.Map),
    ["serve-kestrel", var port, var redis] => Server.RunKestrelAsync<BenchHub>(port, [], signalR => signalR.AddStackExchangeRedis($"127.0.0.1:{redis}")),
    ["serve-kestrel", var port] => Server.RunKestrelAsync<BenchHub>(port, [], _ => { }),
    _ => null,
};
if (server is not null)
{
    await server;
    return 0;
}

(string Name, int Servers, Func<Scenarios, Task> Run)[] parts =
[
    ("calls", 1, run => AtEachDepthAsync(run.CallsAsync)),
    ("memory", 1, run => run.MemoryAsync()),
    ("stream", 1, run => run.PausedReaderAsync()),
    ("pairs", 2, run => AtEachDepthAsync(depth => run.GroupsAsync(size: 2, groups: 32, depth))),
    ("crowds", 2, run => AtEachDepthAsync(depth => run.GroupsAsync(size: 200, groups: 4, depth))),
    ("join", 2, run => run.JoinAsync()),
    ("stall", 2, run => run.StalledMemberAsync()),
];
string[] names = [.. Mode.All.Select(mode => mode.Name), .. parts.Select(part => part.Name)];
if (args is not ["live" or "metrics" or "offers"] && args.Except(names).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"unknown part {unknown}; allowed are {string.Join(' ', names)}, or live, metrics or offers alone");
    return 2;
}

try
{
    if (args is ["live"])
    {
        using Servers watched = Servers.Fleet(Mode.Live, 2), publishing = Servers.Fleet(Mode.Live, 2);
        await Task.WhenAll(watched.ReadyAsync(), publishing.ReadyAsync());
        await new LiveScenarios(new Scenarios(Mode.Live, watched, publishing), watched).RunAsync();
        return 0;
    }

    if (args is ["metrics"])
    {
        using Servers measured = Servers.Fleet(Mode.Measured, 1), unmeasured = Servers.Fleet(Mode.Unmeasured, 1);
        await Task.WhenAll(measured.ReadyAsync(), unmeasured.ReadyAsync());
        await AtEachDepthAsync(new Scenarios(Mode.Measured, measured, unmeasured).CallsAsync);
        return 0;
    }

    var baseline = Environment.GetEnvironmentVariable("HUBS_BASELINE") is { Length: > 0 } path ? path : null;
    if (args is ["offers"])
    {
        using Servers offering = Servers.Fleet(Mode.Offers, 1), peer = Servers.Fleet(Mode.Offers, 1, baseline);
        await Task.WhenAll(offering.ReadyAsync(), peer.ReadyAsync());
        await new OfferScenarios(offering, peer).RunAsync();
        return 0;
    }

    foreach (var mode in Chosen(Mode.All, mode => mode.Name))
    {
        foreach (var setUp in Chosen(parts, part => part.Name).GroupBy(part => part.Servers))
        {
            using var fleet = Servers.Fleet(mode, setUp.Key);
            using var peer = baseline is null ? Servers.Kestrel(setUp.Key) : Servers.Fleet(mode, setUp.Key, baseline);
            await Task.WhenAll(fleet.ReadyAsync(), peer.ReadyAsync());
            foreach (var part in setUp)
                await part.Run(new Scenarios(peer.IsBaseline ? mode.AgainstBaseline() : mode, fleet, peer));
        }
    }

    return 0;
}
catch (Exception failure)
{
    // Without a handler, the runtime would end the process before the servers are disposed.
    Console.Error.WriteLine(failure);
    return 2;
}

T[] Chosen<T>(T[] all, Func<T, string> nameOf) => all.Where(each => args.Contains(nameOf(each))).ToArray() is [_, ..] named ? named : all;

// The depth is the number of messages that a client has in flight.
static async Task AtEachDepthAsync(Func<int, Task> run)
{
    await run(1);
    await run(16);
}
