using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Files;

/// <summary>
/// Writes a node's ballot and fence, one write at a time, and replies when the write is durable. It has its own thread so
/// that disk I/O blocks no other actor.
/// </summary>
internal sealed class LeadershipStoreActor : PartActor
{
    /// <summary>Rereads the file after a failed write.</summary>
    private sealed record RetryRead(StoreCommands.IStoreCommand Command, IActorRef Requester, int Attempts) : INoSerializationVerificationNeeded;

    /// <summary>Defined in reference-akka.hocon.</summary>
    public const string Dispatcher = "cluster-actors.store-dispatcher";

    // A voter that abandons its ballot needs an operator to readmit it. So keep retrying if the file is unreadable for some
    // seconds. Denied access and a lack of descriptors or memory are no damage, and are retried without a limit.
    private const int MaxReadAttempts = 30;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly BallotFile _ballot;
    private readonly FenceFile _fence;

    public LeadershipStoreActor(BallotFile ballot, FenceFile fence)
    {
        _ballot = ballot;
        _fence = fence;
    }

    public static Props Props(BallotFile ballot, FenceFile fence) =>
        Akka.Actor.Props.Create(() => new LeadershipStoreActor(ballot, fence)).WithDispatcher(Dispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreCommands.IStoreCommand command:
                Save(command);
                break;
            case RetryRead again:
                Reread(again);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Save(StoreCommands.IStoreCommand command)
    {
        try
        {
            switch (command)
            {
                case StoreCommands.WriteBallot write:
                    _ballot.Save(write.Ballot);
                    Sender.Tell(new LeadershipInput.BallotWritten(write.Ticket));
                    break;
                case StoreCommands.WriteFence write:
                    _fence.Save(write.Fence);
                    Sender.Tell(new LeadershipInput.FenceWritten(write.Ticket));
                    break;
            }
        }
        catch (Exception failure)
        {
            // After any failure the sender still needs a reply, and that reply is the file's current content.
            Log.Warning("{File} cannot be written: {Reason}", PathOf(command), failure.Message);
            Reread(new RetryRead(command, Sender, 0));
        }
    }

    private void Reread(RetryRead failed)
    {
        switch (failed.Command)
        {
            case StoreCommands.WriteBallot write:
                Answer(failed, _ballot.Load(), onDisk => new LeadershipInput.BallotFailed(write.Ticket, onDisk));
                break;
            case StoreCommands.WriteFence write:
                Answer(failed, _fence.Load(), onDisk => new LeadershipInput.FenceFailed(write.Ticket, onDisk));
                break;
        }
    }

    /// <summary>
    /// Replies with the file's content. A missing file is reported after one pause, because the reply triggers the next
    /// write attempt. An unreadable file is reported only after many retries.
    /// </summary>
    private void Answer<T>(RetryRead failed, Stored<T> stored, Func<T?, LeadershipInput> answer)
        where T : class
    {
        var damaged = stored as Stored<T>.Damaged;
        if (stored is Stored<T>.Found found)
        {
            failed.Requester.Tell(answer(found.Value));
        }
        else if (failed.Attempts == 0 || damaged?.Obstacle is not null || (damaged is { IsUnreadable: true } && failed.Attempts < MaxReadAttempts))
        {
            if (failed.Attempts == MaxReadAttempts)
                Log.Error("This node waits until it can read its file again: {Reason}", damaged?.Obstacle?.Message);
            Timers.StartSingleTimer(failed.Command.GetType(), failed with { Attempts = failed.Attempts + 1 }, Pause);
        }
        else
        {
            if (damaged is not null)
                Log.Error("{File} cannot be used any more: {Reason}", PathOf(failed.Command), damaged.Reason);
            failed.Requester.Tell(answer(null));
        }
    }

    private string PathOf(StoreCommands.IStoreCommand command) =>
        command is StoreCommands.WriteBallot ? _ballot.FilePath : _fence.FilePath;
}

/// <summary>Commands for the <see cref="LeadershipStoreActor"/>.</summary>
internal static class StoreCommands
{
    public interface IStoreCommand;

    /// <summary>The reply is <see cref="LeadershipInput.BallotWritten"/> or <see cref="LeadershipInput.BallotFailed"/>.</summary>
    public sealed record WriteBallot(long Ticket, Ballot Ballot) : IStoreCommand;

    /// <summary>The reply is <see cref="LeadershipInput.FenceWritten"/> or <see cref="LeadershipInput.FenceFailed"/>.</summary>
    public sealed record WriteFence(long Ticket, Fence Fence) : IStoreCommand;
}
