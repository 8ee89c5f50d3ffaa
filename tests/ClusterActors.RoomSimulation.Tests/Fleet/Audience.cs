using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>Takes the messages and the gaps that the rooms of one instance publish. It has no members, and can lag or fail.</summary>
internal sealed class Audience(World world, Instance instance) : IRoomAudience
{
    public int MaxBytes => 100;

    public ISubscriberGroups Groups => throw new NotSupportedException();

    public ValueTask<bool> PublishAsync(RoomKey room, Publication message)
    {
        var sent = new TaskCompletionSource<bool>();
        if (instance.IsDead)
            return new(sent.Task);
        var run = world.Ledger[int.Parse(message.Payload, CultureInfo.InvariantCulture)];
        world.Ledger.NoteSeen(instance, run.Id, "A subscriber");
        if (world.Ambushes.Chooses(Moment.Publication))
            world.Ambushes.Begin(Moment.Publication, instance, room, () => SendAfter(0));
        else if (world.Dice.Chance(0.3))
            SendAfter(world.Weather.Latency());
        else
            Send();
        return new(sent.Task);

        void SendAfter(int delay) => world.Scheduler.After(delay, instance.Machine, Send);

        void Send()
        {
            var isLost = world.Weather.LosesMessage();
            world.Journal.Note($"{(isLost ? "fault: " : "")}{instance} {(isLost ? "cannot publish" : "publishes")} {run}");
            world.Messages.NotePublished(run, isLost);
            sent.SetResult(!isLost);
        }
    }

    public Task ReportGapAsync(RoomKey room, TimeSpan age)
    {
        if (!instance.IsDead)
            world.Messages.NoteGap(instance, room);
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<RoomKey>> ListSubscribedAsync() => Task.FromResult<IReadOnlyList<RoomKey>>([]);

    public Task AddAsync(RoomKey room, string connectionId) => throw new NotSupportedException();

    public void Remove(RoomKey room, string connectionId) => throw new NotSupportedException();

    public Task<(IReadOnlyList<Subscription> Gone, bool IsComplete)> FindGoneAsync(RoomKey room, IReadOnlyList<Subscription> subscriptions) =>
        throw new NotSupportedException();

    public Task SubscribeAsync(RoomKey room, IClient client) => throw new NotSupportedException();

    public void Unsubscribe(RoomKey room, IClient client) => throw new NotSupportedException();
}
