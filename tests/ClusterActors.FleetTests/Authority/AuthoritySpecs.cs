using ClusterActors.Client;

namespace ClusterActors.FleetTests.Authority;

/// <summary>What specs about a fleet have in common: each begins with a whole fleet that is served, knows its holder, and ends its load.</summary>
public abstract class AuthoritySpecs(VotingFleet fleet) : IAsyncLifetime
{
    private static readonly string[] LostRaces = ["took over instead of", "did not become leader after the handover", "lost leadership before", "was not elected"];

    protected VotingFleet Cluster { get; } = fleet;

    /// <summary>Who held authority at the beginning.</summary>
    private protected FleetMember Holder { get; private set; } = null!;

    /// <summary>At which epoch.</summary>
    protected long Epoch { get; private set; }

    protected FleetLoad Load { get; private set; } = null!;

    public virtual async Task InitializeAsync()
    {
        await Cluster.HealAsync();
        Load = Cluster.Load();
        await Load.IsServedAsync();
        (Holder, Epoch) = await Cluster.HolderAsync();
    }

    public virtual async Task DisposeAsync()
    {
        if (Load is not null)
            await Load.DisposeAsync();
    }

    /// <summary>Has an operator hand authority over; returns when the new holder may act.</summary>
    /// <remarks>On a busy machine, another voter may be quicker, or a lease or the election may time out. The order is then given again.</remarks>
    private protected async Task<AuthorityOutcome> HandOverAsync(FleetMember target)
    {
        AuthorityOutcome? outcome = null;
        var refusal = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    outcome = await HandOverAsync(target, Cluster.Addresses);
                    return true;
                }
                catch (RequestRefusedException refused) when (LostRaces.Any(words => refused.Message.Contains(words, StringComparison.Ordinal)))
                {
                    refusal = refused.Message;
                    return false;
                }
            },
            () => $"{target.Node} takes over: {refusal}");
        return outcome!;
    }

    /// <summary>Gives the order once, to one of these managers.</summary>
    private protected static async Task<AuthorityOutcome> HandOverAsync(FleetMember target, IReadOnlyList<ServerAddress> managers)
    {
        await using var operators = new ManagerClient(managers);
        return await operators.HandOverAsync(target.Node, "spec");
    }
}
