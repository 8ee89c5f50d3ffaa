using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>Two workers in this process: the one dials, the other keeps copies.</summary>
internal sealed class PeerPair : IAsyncDisposable
{
    private int _links;

    private PeerPair(LinkHost owner, LinkHost keeper)
    {
        Owner = owner;
        Keeper = keeper;
    }

    public LinkHost Owner { get; }

    public LinkHost Keeper { get; }

    public HostAndPort Address => new("127.0.0.1", Keeper.Port);

    public static async Task<PeerPair> StartAsync() => new(await LinkHost.StartAsync(), await LinkHost.StartAsync(withBackup: true));

    /// <summary>An actor of the owner that has asked for a link.</summary>
    public ScriptedActor Dial(HostAndPort? address = null)
    {
        var asker = new ScriptedActor(Owner.System, $"asker-{++_links}");
        Owner.Gateway.Tell(new PeerLinkCommands.Dial(address ?? Address, "w-0", StreamUse.Copy, "w-1"), asker.Ref);
        return asker;
    }

    /// <summary>A link between the two, and who owns each end.</summary>
    public async Task<(PeerEnd Owner, PeerEnd Copy)> LinkAsync()
    {
        var asker = Dial();
        var copy = await AcceptAsync();
        var (opened, _) = await asker.NextAsync<PeerLinkEvents.Opened>();
        Assert.Equal("w-2", opened.Node);
        return (new PeerEnd(opened.Link, asker), copy);
    }

    /// <summary>The keeper accepts the next offer.</summary>
    public async Task<PeerEnd> AcceptAsync()
    {
        var (offered, link) = await Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();
        Assert.Equal((link, "w-0", StreamUse.Copy, "w-1"), (offered.Link, offered.Origin, offered.Use, offered.Node));
        var copy = new ScriptedActor(Keeper.System, $"copy-{++_links}");
        link.Tell(new PeerLinkCommands.Accept(copy.Ref, "w-2"));
        Assert.Equal(new PeerLinkEvents.Opened(link, "w-1"), (await copy.NextAsync<PeerLinkEvents.Opened>()).Message);
        return new PeerEnd(link, copy);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Owner.DisposeAsync().AsTask(), Keeper.DisposeAsync().AsTask());
}
