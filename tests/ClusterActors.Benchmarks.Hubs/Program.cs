using ClusterActors.Benchmarks.Hubs;

// usage: [calls] [memory] [stream] [pairs] [crowds] [join] [stall]      (none named: all)
if (args is ["worker", .. var settings])
{
    await Server.RunWorkerAsync(settings);
    return 0;
}

if (args is ["kestrel", var port, .. var redis])
{
    await Server.RunKestrelAsync(port, redis.FirstOrDefault());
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
if (args.Except(parts.Select(part => part.Name)).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"unknown part {unknown}; allowed are {string.Join(' ', parts.Select(part => part.Name))}");
    return 2;
}

try
{
    foreach (var setUp in parts.Where(part => args.Length == 0 || args.Contains(part.Name)).GroupBy(part => part.Servers))
    {
        using var fleet = Servers.Fleet(setUp.Key);
        using var peer = Servers.Kestrel(setUp.Key);
        await Task.WhenAll(fleet.ReadyAsync(), peer.ReadyAsync());
        foreach (var part in setUp)
            await part.Run(new Scenarios(fleet, peer));
    }

    return 0;
}
catch (Exception failure)
{
    // Without a handler, the runtime would end the process before the servers are disposed.
    Console.Error.WriteLine(failure);
    return 2;
}

// The depth is the number of messages that a client has in flight.
static async Task AtEachDepthAsync(Func<int, Task> run)
{
    await run(1);
    await run(16);
}
