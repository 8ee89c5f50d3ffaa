using System.Globalization;
using ClusterActors.Core.Configuration;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>
/// Three nodes that are both manager and worker suffer one fault at a time while clients use all of them. The clients of a
/// frozen or isolated worker stay with it, because it is the one that could serve stale reads. <see cref="Life.FleetLifeSpecs"/>
/// has the stops, quick restarts and short freezes.
/// </summary>
[Trait("Category", "Gate")]
public sealed class ChaosSpecs(ITestOutputHelper output)
{
    private enum Fault
    {
        Kill,
        LoseDisk,
        Freeze,
        Isolate,

        // Part of longer runs only.
        CutOneLink,
    }

    private const int Nodes = 3;
    private const string SeedVariable = "CLUSTERACTORS_CHAOS_SEED";
    private const string RoundsVariable = "CLUSTERACTORS_CHAOS_ROUNDS";

    [SkippableFact]
    public async Task No_fault_loses_a_write_or_shows_a_stale_value()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        var (seed, rounds) = (Variable(SeedVariable, 1), Variable(RoundsVariable, (int)Fault.CutOneLink));
        var random = new Random(seed);
        await using var network = await IsolatedNetwork.CreateAsync(Nodes);
        using var files = new TemporaryFiles();
        var secret = files.Write("fleet.secret", "the secret of these nodes");
        await using var fleet = new StoreFleet(
            output, network, $"security.secretFile={secret}", "security.openData=on", "security.anonymousView=on",
            "links.timeout=2s", "akkaMember=off", "http.enabled=off");
        var nodes = Enumerable.Range(1, Nodes).Select(number => fleet.Add($"node-{number}", NodeRole.Both)).ToList();
        fleet.Step($"{SeedVariable}={seed}");
        await Task.WhenAll(nodes.Select(node => fleet.ServeAsync(node, asksReadyz: false)));

        await using (var load = new StoreLoad(fleet.History, seed, () => fleet.Serving))
        {
            await RecoversAsync(fleet, nodes, load);
            foreach (var fault in Faults(rounds, random))
            {
                var victim = random.Next(Nodes);
                await SufferAsync(fault, victim, fleet, nodes, network, random);
                if (fault == Fault.LoseDisk)
                    await ReadmitAsync(nodes[victim], nodes[(victim + 1) % Nodes], secret);
                await RecoversAsync(fleet, nodes, load);
            }
        }

        await fleet.AssertHistoryAsync();
    }

    private static int Variable(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    /// <summary>Takes the kinds of fault in turn, and shuffles them.</summary>
    private static Fault[] Faults(int rounds, Random random)
    {
        Fault[] faults = [.. Enumerable.Range(0, rounds).Select(round => (Fault)(round % Enum.GetValues<Fault>().Length))];
        random.Shuffle(faults);
        return faults;
    }

    private static async Task SufferAsync(Fault fault, int index, StoreFleet fleet, List<FleetMember> nodes, IsolatedNetwork network, Random random)
    {
        var (victim, next, third) = (nodes[index], (index + 1) % Nodes, (index + 2) % Nodes);
        var moment = TimeSpan.FromMilliseconds(random.Next(500, 4000));
        Task OthersTakeOverAsync() => fleet.AllPartitionsServeAsync(fleet.PlaceOf(nodes[next]), isReplicated: false);
        fleet.Step($"{fault} {victim.Node}");
        switch (fault)
        {
            case Fault.Kill or Fault.LoseDisk:
                await fleet.EndAsync(victim, Signal.Kill, loseDisk: fault == Fault.LoseDisk);
                if (fault == Fault.Kill)
                    await OthersTakeOverAsync();
                await fleet.ServeAsync(victim, asksReadyz: false);
                break;
            case Fault.Freeze:
                await victim.PauseAsync();
                await OthersTakeOverAsync();
                victim.Send(Signal.Continue);
                break;
            default:
                foreach (var other in fault == Fault.Isolate ? [next, third] : new[] { next })
                {
                    await network.CutAsync(index, other);
                    await network.CutAsync(other, index);
                }

                await (fault == Fault.Isolate ? OthersTakeOverAsync() : Task.Delay(2 * moment));
                await network.MendAsync();
                break;
        }
    }

    /// <summary>A voter that has lost its ballot votes again only on command. Its partitions need none.</summary>
    private static async Task ReadmitAsync(FleetMember voter, FleetMember manager, string secret)
    {
        var printed = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                await using var call = NodeProcess.Start("readmit", voter.Node, "--manager", manager.Address.ToString(), "--secret-file", secret);
                var code = await call.EndAsync();
                printed = call.Output;
                return code == 0;
            },
            () => $"{voter.Node} is readmitted: {printed}");
    }

    /// <summary>Waits until the fleet can survive another fault: all voters vote, and every partition has a replica.</summary>
    private static async Task RecoversAsync(StoreFleet fleet, List<FleetMember> nodes, StoreLoad load)
    {
        await Eventually.HoldsAsync(
            async () => await Fleet.ViewAsync(nodes[0].Address) is { Holder: not null, Voters.Count: Nodes } view
                && view.Voters.All(voter => voter is { Linked: true, Admitted: true, Silent: 0 }),
            () => $"all voters vote\n{fleet.Context()}");
        await load.WritesThroughAsync(fleet.Serving, fleet.Context);
        await fleet.AllPartitionsServeAsync(fleet.Serving[0], isReplicated: true);
    }
}
