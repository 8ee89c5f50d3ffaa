using Akka.Actor;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Projections;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>Membership, leases and placement. A room gets another owner only when it has stopped, or its owner is no longer a member.</summary>
internal sealed class Cluster(World world)
{
    /// <summary>How many instances can be alive at a time.</summary>
    public const int MaxInstances = 5;

    // In milliseconds. The manual asks for a rebuild if a release without the projection crashes this early, and no instance is left to notice it.
    private const int FirstSeconds = 3000;

    // The manual also asks for one if such an instance ends this soon after it has joined again.
    private const int BriefReturn = 1000;

    private readonly Dictionary<RoomKey, Member> _owners = [];
    private readonly HashSet<RoomKey> _moving = [];
    private int _started;
    private int _joined;

    public event Action<Instance>? Died;

    /// <summary>Raised when an instance freezes.</summary>
    public event Action<Instance>? Froze;

    /// <summary>The instances that are alive.</summary>
    public List<Instance> Instances { get; } = [];

    /// <summary>The members, oldest first. A dead one stays until its lease has run out.</summary>
    public List<Member> Members { get; } = [];

    /// <summary>Whether an instance has relied on its lease after its rooms had other owners. Reads can be stale from then on (R2).</summary>
    public bool HasOverrun { get; private set; }

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>Returns an instance that takes clients, if there is one.</summary>
    public Instance? AnyInstance() => Instances.FindAll(instance => !instance.IsStopping) is [_, ..] serving ? world.Dice.Pick(serving) : null;

    public Instance Start(Release release)
    {
        var instance = new Instance(world, $"app-{++_started}", release);
        world.Journal.Note($"{instance} starts with {release}, and its clock is off by {instance.Clock.Error} ms");
        Instances.Add(instance);
        Join(instance);
        return instance;
    }

    /// <param name="instance">The instance.</param>
    /// <param name="isExpected">Whether it has left, so that the others need not wait for its lease.</param>
    public void Kill(Instance instance, bool isExpected = false)
    {
        if (!Instances.Remove(instance))
            return;
        world.Journal.Note($"{(isExpected ? "" : "fault: ")}{instance} {(isExpected ? "has stopped" : "crashes")}");
        var member = instance.Member!;
        if ((!isExpected && Instances.Count == 0 && Scheduler.Now - instance.StartedAt < FirstSeconds)
            || (member.JoinedAt > instance.StartedAt && Scheduler.Now - member.JoinedAt < BriefReturn))
        {
            foreach (var room in instance.Unprojected)
                world.Ledger[room].NeedsRebuild = true;
        }

        instance.Dispose();
        Died?.Invoke(instance);
        Scheduler.After(isExpected ? 0 : world.Weather.Lasting(NextLease()), machine: null, () => Remove(member));
    }

    public void Freeze(Instance instance, int duration)
    {
        world.Journal.Note($"fault: {instance} freezes for {duration} ms");
        instance.Machine.FrozenUntil = Math.Max(instance.Machine.FrozenUntil, Scheduler.Now + world.Weather.Lasting(duration));
        ExpireIfSilent(instance);
        Froze?.Invoke(instance);
    }

    public void CutOff(Instance instance, int duration)
    {
        world.Journal.Note($"fault: {instance} is cut off for {duration} ms");
        instance.CutOffUntil = Math.Max(instance.CutOffUntil, Scheduler.Now + world.Weather.Lasting(duration));
        ExpireIfSilent(instance);
    }

    /// <summary>Cuts an instance off, and gives its rooms to others immediately. Its objects stay in memory until it joins again.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="duration">For how many milliseconds it is cut off.</param>
    /// <param name="overruns">Whether it believes meanwhile that its lease lasts, as on a paused machine. Only the records' versions then stop it.</param>
    public void Evict(Instance instance, int duration, bool overruns)
    {
        var member = instance.Member!;
        if (instance.IsDead || !Members.Contains(member))
            return;
        world.Journal.Note($"fault: {instance} loses its lease for {duration} ms{(overruns ? ", and does not notice" : "")}");
        instance.CutOffUntil = Math.Max(instance.CutOffUntil, Scheduler.Now + world.Weather.Lasting(duration));
        Remove(member);
        member.MayAct = overruns;
        HasOverrun |= overruns;
        Scheduler.After(duration, instance.Machine, () =>
        {
            member.MayAct = false;
            Join(instance);
        });
    }

    /// <summary>Whether a room is placed on an instance.</summary>
    public bool IsOwner(Instance instance, RoomKey room) => _owners.GetValueOrDefault(room) == instance.Member;

    /// <summary>Returns the member that has a room, and places the room if none has; <see langword="null"/> while it cannot be placed.</summary>
    public Member? OwnerOf(RoomKey room)
    {
        if (_moving.Contains(room))
            return null;
        if (_owners.TryGetValue(room, out var owner))
            return owner;
        return Members.FindAll(member => !member.Instance.IsStopping) is [_, ..] staying ? _owners[room] = world.Dice.Pick(staying) : null;
    }

    public void Move(RoomKey room)
    {
        if (_owners.TryGetValue(room, out var owner) && !owner.Instance.IsDead && _moving.Add(room))
            owner.Region.Tell(new RegionActor.HandOff(room), ActorRefs.NoSender);
    }

    /// <summary>Notes that a room has no actor on a member.</summary>
    public void EndMove(Member member, RoomKey room)
    {
        if (_owners.GetValueOrDefault(room) == member && _moving.Remove(room))
            _owners.Remove(room);
    }

    public async Task HandOverAsync(Instance instance)
    {
        while (RoomsOf(instance.Member!) is [_, ..] rooms && !instance.IsDead)
        {
            rooms.ForEach(Move);
            await Scheduler.DelayAsync(50);
        }
    }

    public ProjectionPeers PeersOf(Instance instance) => instance.Member is { MayAct: true } self
        ? new ProjectionPeers(
            IsLeading: Members.Find(member => member.Instance.Release.HasProjection) == self,
            HasOutsiders: Members.Exists(member => !member.Instance.Release.HasProjection),
            Members.ConvertAll(member => member.Address))
        : ProjectionPeers.Unknown;

    private int NextLease() => world.Dice.Between(200, 3000);

    private List<RoomKey> RoomsOf(Member member) => [.. _owners.Where(owner => owner.Value == member).Select(owner => owner.Key)];

    private void Join(Instance instance)
    {
        if (instance.Member is { } old)
        {
            world.Journal.Note($"{instance} joins again");
            ((IInternalActorRef)old.Region).Stop();
        }

        Members.Add(instance.Member = new Member(world, instance, ++_joined));
        instance.Runtime.Recovery.NoteJoined();
    }

    private void ExpireIfSilent(Instance instance)
    {
        var member = instance.Member!;
        Scheduler.After(NextLease(), machine: null, () =>
        {
            if (Scheduler.Now < instance.SilentUntil && !instance.IsDead && Remove(member))
                Scheduler.After(world.Weather.Lasting((int)(instance.SilentUntil - Scheduler.Now) + NextLease()), instance.Machine, () => Join(instance));
        });
    }

    private bool Remove(Member member)
    {
        if (!Members.Remove(member))
            return false;
        world.Journal.Note($"{member.Instance} is no longer a member");
        member.MayAct = false;
        foreach (var room in RoomsOf(member))
        {
            _owners.Remove(room);
            _moving.Remove(room);
        }

        foreach (var other in Members.Select(each => each.Instance))
        {
            Scheduler.After(world.Weather.Latency(), other.Machine, () =>
            {
                other.Runtime.Caller.ResendAll();
                other.Runtime.Recovery.NoteWorkerGone();
            });
        }

        return true;
    }
}
