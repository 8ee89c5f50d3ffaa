using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

/// <summary>
/// An owner that its clients still reach, and nobody else does: its data is adopted, and given back to it. The servers are on machines of their own, and
/// prove to each other that they share a secret.
/// </summary>
[Trait("Category", "Soak")]
public sealed class CutOffOwnerSpecs
{
    private const int Servers = 4;

    [SkippableFact]
    public async Task A_cut_off_primary_returns_and_acknowledges_nothing_that_the_next_primary_lacks()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await using var network = await IsolatedNetwork.CreateAsync(Servers);
        using var files = new TemporaryFiles();
        var secret = files.Write("fleet.secret", "the secret of these servers");
        await using var fleet = new DataFleet(
            Servers - 1, 4, network, $"security.secretFile={secret}", "security.openData=on", "security.anonymousView=on", "links.timeout=2s", "backup.whenShort=refuse");
        await fleet.HealAsync();
        var (owner, heir) = (fleet.Owner, fleet.Workers[2]);
        await using (var load = await fleet.LoadAsync())
        {
            await load.HasWrittenAsync(200);
            await fleet.IsolateAsync(owner);

            await fleet.OrderAsync("backup", "adopt", owner.Node, "--by", heir.Node);
            await using (var next = await fleet.LoadAsync(new DataPlace(heir.Address.Host, heir.BusinessPort, owner.Node)))
            {
                await next.HasWrittenAsync(200);
                await next.FinishAsync();
            }

            await load.FinishAsync();
        }

        await network.MendAsync();
        await Eventually.HoldsAsync(
            async () => (await fleet.ViewAsync(owner, owner))?.State == OriginState.Elsewhere,
            () => $"the old owner knows that it is not one any more\n{fleet.Context()}");
        await fleet.OrderAsync("backup", "restore", owner.Node);
        await fleet.ReadBackAsync();
    }
}
