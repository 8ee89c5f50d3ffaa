using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>One end of a link between workers, and the actor it belongs to.</summary>
internal sealed record PeerEnd(IActorRef Link, ScriptedActor Actor)
{
    public void Send(BackupMessage message) => Link.Tell(new PeerLinkCommands.Send(message));

    /// <summary>An append of so many bytes, told by its number.</summary>
    public void SendAppend(long sent, int bytes = 0) => Send(new BackupMessage.Append(default, default, 0, sent, new byte[bytes]));

    /// <summary>Takes the next message, which must be the append of that number.</summary>
    public async Task<PeerLinkEvents.Came> TakeAppendAsync(long sent)
    {
        var (came, sender) = await Actor.NextAsync<PeerLinkEvents.Came>();
        Assert.Equal((Link, Link, sent), (came.Link, sender, Assert.IsType<BackupMessage.Append>(came.Message).Sent));
        return came;
    }

    /// <summary>The link has ended, and nothing comes behind that.</summary>
    /// <returns>The reason.</returns>
    public async Task<string> EndAsync()
    {
        var (ended, _) = await Actor.NextAsync<PeerLinkEvents.Ended>();
        Assert.Equal(Link, ended.Link);
        Assert.Equal(0, Actor.Waiting);
        return ended.Reason;
    }
}
