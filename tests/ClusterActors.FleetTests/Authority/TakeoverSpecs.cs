using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Three managers and two workers, and the holder of authority dies, sleeps, or leaves.</summary>
[Trait("Category", "Gate")]
public sealed class TakeoverSpecs(FleetOfThree fleet) : AuthoritySpecs(fleet.Fleet), IClassFixture<FleetOfThree>
{
    private static readonly ClientSettings Patient = new() { Timeout = Eventually.Limit, CommandTimeout = Eventually.Limit };

    [Fact]
    public async Task Another_manager_takes_over_from_a_killed_leader()
    {
        await Holder.KillAsync();

        await Load.IsServedAsync(Epoch);
        var (next, _) = await Cluster.HolderAsync(Epoch);
        Assert.NotEqual(Holder, next);
        await Holder.StartAsync();
        await Load.IsServedAsync(Epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_leader_that_restarts_immediately_does_not_resume_its_old_epoch()
    {
        await Holder.KillAsync();
        await Holder.StartAsync();

        await Load.IsServedAsync(Epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    public async Task A_leader_paused_beyond_its_lease_executes_no_request_that_arrived_during_the_pause()
    {
        await using var follows = new ManagerClient([Holder.Address], Patient);
        await using var stays = await OpenAsync();
        await using var asks = await OpenAsync();
        await follows.ViewAsync();
        await Holder.PauseAsync();
        var followed = follows.CommandAsync("worker-1", new ServerCommand.AddThreads(1), "followed", "sleeper");
        var stayed = stays.CommandAsync("worker-2", new ServerCommand.AddThreads(1), "stayed", "sleeper");
        var allocated = asks.AllocateAsync();
        await Load.IsServedAsync(Epoch);

        Holder.Send(Signal.Continue);

        // Whoever holds authority by then passes it on: on a busy machine that may be the third one.
        var done = await followed;
        (string Manager, long Epoch)? audited = null;
        await Eventually.HoldsAsync(
            () => (audited = AuditTrail.Find("followed", Cluster.Workers[0].Output.Split('\n'))) is not null, "the worker says who passed the command on");
        Assert.Equal(done.Manager.ToString(), audited!.Value.Manager);
        Assert.True(audited.Value.Epoch > Epoch, $"epoch {audited.Value.Epoch} after {Epoch}");
        Assert.Equal(FailureCode.NotAuthority, (await Assert.ThrowsAsync<RequestRefusedException>(() => stayed)).Code);
        Assert.Equal(FailureCode.NotAuthority, (await Assert.ThrowsAsync<RequestRefusedException>(() => allocated)).Code);
        Assert.DoesNotContain("seq stayed", Cluster.Workers[1].Output, StringComparison.Ordinal);
        await Load.IsServedAsync(Epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_briefly_paused_leader_either_keeps_its_epoch_or_logs_the_loss_of_leadership()
    {
        Holder.Send(Signal.Stop);
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        Holder.Send(Signal.Continue);

        await Load.IsServedAsync();
        var after = await Cluster.HolderAsync();
        await Eventually.HoldsAsync(
            () => after == (Holder, Epoch) || Holder.Newest.Contains($"lost management authority at epoch {Epoch}", StringComparison.Ordinal), () => Holder.Newest);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    public async Task A_leader_that_shuts_down_hands_over_and_no_client_is_refused()
    {
        await using var patient = Cluster.Load(isPatient: true);
        await patient.IsServedAsync();

        Holder.Send(Signal.Terminate);

        Assert.Equal(0, await Holder.EndAsync());
        await Load.IsServedAsync(Epoch);
        await patient.IsServedAsync(Epoch);
        Assert.Equal(0, patient.Refused);
        await Load.AssertAllWasInOrderAsync();
        await patient.AssertAllWasInOrderAsync();
    }

    /// <summary>A client that goes nowhere else, with its link open.</summary>
    private async Task<ManagerClient> OpenAsync()
    {
        var client = new ManagerClient([Holder.Address], Patient with { MaxRedirects = 0, AuthorityWait = TimeSpan.Zero });
        await client.ViewAsync();
        return client;
    }
}
