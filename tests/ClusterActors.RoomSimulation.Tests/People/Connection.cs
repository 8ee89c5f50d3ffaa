using System.Buffers;
using System.Reflection;
using System.Security.Claims;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Features;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Fleet;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>One connection from a page to a hub. An invocation passes the product's hub filter, and can still arrive after the connection has closed.</summary>
internal sealed class Connection(World world, Instance instance, string user) : HubCallerContext, IDisposable
{
    private sealed class PlanHub(World world, Instance instance) : Hub
    {
        public static MethodInfo Method { get; } = typeof(PlanHub).GetMethod(nameof(Do))!;

        public async Task<Answer> Do(int id, string key)
        {
            var plan = world.Plans[id];
            var room = (RoomRef)instance.Room(plan.Room).As(Context.UserIdentifier);
            var hasHappened = plan.Runs.Exists(run => run.IsDurable);
            if (plan.MustExist && hasHappened && world.Ledger[plan.Room].Head is null)
                world.Paths.Add(RarePath.RetryAfterDeletion);
            try
            {
                var answer = await (plan.MustExist ? room.OnlyIfExists() : room).CallOnceAsync(PlanRoom.CallOf(plan), key);
                world.Ledger.NoteSeen(instance, answer.Run, "A hub");
                return answer;
            }
            catch (RoomException refusal) when (refusal.IsDenial && plan.MustExist && hasHappened && !instance.IsDead)
            {
                world.Ledger.NoteLateNotFound(plan);
                throw;
            }
        }
    }

    public const string Method = nameof(PlanHub.Do);

    private static readonly JsonHubProtocol Json = new();

    private readonly CancellationTokenSource _closed = new();

    public Instance Instance => instance;

    public override string ConnectionId => user;

    public override string UserIdentifier => user;

    public override ClaimsPrincipal? User => null;

    public override IDictionary<object, object?> Items { get; } = new Dictionary<object, object?>();

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override CancellationToken ConnectionAborted => _closed.Token;

    public override void Abort() => _closed.Cancel();

    public void Dispose() => Abort();

    public Task<object?> InvokeAsync(object?[] args)
    {
        var result = new TaskCompletionSource<object?>();
        ConnectionAborted.UnsafeRegister(_ => result.TrySetException(new IOException("The connection is lost.")), null);
        world.Scheduler.After(world.Weather.MessageDelay(), instance.Machine, () => world.Scheduler.Spawn(async () =>
        {
            var reply = await RunHubAsync(args);
            if (instance.IsDead)
                return;
            world.Journal.Note($"{instance} answers {user} for plan {args[0]}: {reply.Error ?? $"run {(reply.Result as Answer)?.Run}"}");

            // Random faults rarely lose the reply of a command that has deleted its room.
            if (world.Plans[(int)args[0]!] is { MustExist: true, Deletes: true } && reply.Error is null && world.Weather.IsStormy && world.Dice.Chance(0.7))
                result.TrySetException(new IOException("The reply is lost."));
            world.Scheduler.After(
                world.Weather.MessageDelay(),
                machine: null,
                () => _ = reply.Error is { } error ? result.TrySetException(new HubException(error)) : result.TrySetResult(reply.Result));
        }));
        return result.Task;
    }

    /// <summary>Runs the hub method, and words an exception as SignalR does.</summary>
    private async Task<CompletionMessage> RunHubAsync(object?[] args)
    {
        using var hub = new PlanHub(world, instance) { Context = this };
        try
        {
            // As on a real connection, the protocol reads first, which tells the filter that it can write a refusal.
            var nothing = ReadOnlySequence<byte>.Empty;
            new RoomProtocol(Json, shared: null!).TryParseMessage(ref nothing, binder: null!, out _);
            RoomRefusals.OnParsed(new InvocationMessage("1", Method, args));
            var invocation = new HubInvocationContext(this, instance.Services, hub, PlanHub.Method, args);
            var result = await new RoomRefusals().InvokeMethodAsync(invocation, async _ => await hub.Do((int)args[0]!, (string)args[1]!));
            var reply = CompletionMessage.WithResult("1", result);
            return RoomRefusals.ErrorFor(reply) ?? reply;
        }
        catch (Exception failure)
        {
            var detail = failure is HubException ? $" HubException: {failure.Message}" : "";
            var reply = CompletionMessage.WithError("1", $"An unexpected error occurred invoking '{Method}' on the server.{detail}");
            return RoomRefusals.ErrorFor(reply) ?? reply;
        }
    }
}
