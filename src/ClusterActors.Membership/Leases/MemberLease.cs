using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Coordination;

namespace ClusterActors.Membership.Leases;

/// <summary>
/// Lets any thread check whether this member may run rooms and actors now. Each membership system has its own, in its setup.
/// Only <see cref="LeaseActor"/> changes it.
/// </summary>
/// <param name="clock">Counts through suspend, so that a process that was paused sees that its lease has ended.</param>
internal sealed class MemberLease(TimeProvider clock) : Setup
{
    private long _until = TimeSpan.MinValue.Ticks;
    private long _grantedUntil = TimeSpan.MinValue.Ticks;
    private long _grantedAt = TimeSpan.MinValue.Ticks;
    private TaskCompletionSource _renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableDictionary<object, Action<Exception>> _users = ImmutableDictionary<object, Action<Exception>>.Empty;

    /// <summary>The clock of all lease decisions.</summary>
    public TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>Whether this member is in the leader's cluster and has not been downed.</summary>
    public bool IsHeld => Now.Ticks < Volatile.Read(ref _until);

    /// <summary>How much longer that is certain; zero if the lease is not held.</summary>
    public TimeSpan Remaining => Now.Ticks is var now && Volatile.Read(ref _until) is var until && now < until ? new TimeSpan(until - now) : TimeSpan.Zero;

    /// <summary>Whether the leader itself has confirmed that.</summary>
    public bool IsGranted => Now.Ticks < Volatile.Read(ref _grantedUntil);

    /// <summary>When this member sent the last request that the leader granted.</summary>
    public TimeSpan GrantedAt => new(Volatile.Read(ref _grantedAt));

    /// <summary>Returns the lease of a membership system.</summary>
    public static MemberLease Of(ActorSystem system) => system.Settings.Setup.Get<MemberLease>().Value;

    /// <summary>Publishes a new state.</summary>
    public void Set(LeaseState state)
    {
        Volatile.Write(ref _until, state.Until.Ticks);
        Volatile.Write(ref _grantedUntil, state.GrantedUntil.Ticks);
        Volatile.Write(ref _grantedAt, state.GrantedAt.Ticks);
        if (IsHeld)
            Interlocked.Exchange(ref _renewed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>Waits until the lease is held, and registers a callback that runs once when it lapses.</summary>
    public async Task AcquireAsync(object user, Action<Exception>? lost)
    {
        for (var renewed = Volatile.Read(ref _renewed); !IsHeld; renewed = Volatile.Read(ref _renewed))
            await renewed.Task.ConfigureAwait(false);
        if (lost is not null)
            ImmutableInterlocked.AddOrUpdate(ref _users, user, lost, (_, _) => lost);
    }

    /// <summary>Removes a callback.</summary>
    public void Release(object user) => ImmutableInterlocked.TryRemove(ref _users, user, out _);

    /// <summary>Runs and removes all callbacks.</summary>
    public void NotifyLost()
    {
        foreach (var lost in Interlocked.Exchange(ref _users, _users.Clear()).Values)
            lost(new LeaseException("This node could not renew its lease with the fleet's leader."));
    }
}

/// <summary>Presents the member's lease to Akka.NET, which then stops users' singletons and shards when it lapses.</summary>
/// <remarks>Akka.NET creates it by reflection, for the setting <c>use-lease</c>.</remarks>
internal sealed class AkkaMemberLease(LeaseSettings settings, ExtendedActorSystem system) : Lease(settings)
{
    private readonly MemberLease _lease = MemberLease.Of(system);

    public override Task<bool> Acquire() => Acquire(null);

    public override async Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        await _lease.AcquireAsync(this, leaseLostCallback).ConfigureAwait(false);
        return true;
    }

    public override Task<bool> Release()
    {
        _lease.Release(this);
        return Task.FromResult(true);
    }

    public override bool CheckLease() => _lease.IsHeld;
}
