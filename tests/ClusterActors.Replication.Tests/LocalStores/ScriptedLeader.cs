using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.LocalStores;

/// <summary>A gateway whose leader has registers and a list of workers. It forwards each dial to <paramref name="dialer"/>.</summary>
internal sealed class ScriptedLeader(IActorRef dialer)
{
    private sealed class Gateway(ScriptedLeader leader, IActorRef dialer) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is GatewayCommands.AskRegister { Query: var query })
                Sender.Tell(new GatewayEvents.RegisterAnswered(query.Ticket, leader.Execute(query)));
            else if (message is GatewayCommands.AskWorkers ask)
                Sender.Tell(new GatewayEvents.WorkersAnswered(ask.Ticket, Settled: true, leader.Workers));
            else if (message is PeerLinkCommands.Dial)
                dialer.Forward(message);
        }
    }

    private readonly ConcurrentDictionary<string, RegisterOutcome.Value> _registers = [];

    /// <summary>Whether the registers can be read and changed.</summary>
    public bool IsAvailable { get; set; } = true;

    /// <summary>Whether a change that names a primary is accepted.</summary>
    public bool NamesPrimaries { get; set; } = true;

    public ImmutableArray<LivingWorker> Workers { get; set; } = [];

    public Props GatewayProps => Props.Create(() => new Gateway(this, dialer));

    /// <summary>Stores what a takeover by another worker would have stored.</summary>
    public void Name(string origin, string primary, long ownership) => _registers[OriginRegister.NameOf(origin)] = new RegisterOutcome.Value(
        100, new OriginRegister(ownership, new Ownership(ownership, new ReplicaId(primary, "store"), new ReplicaSet(1, 0, []))).Write());

    private RegisterOutcome Execute(RegisterQuery query) => query switch
    {
        _ when !IsAvailable => new RegisterOutcome.Unavailable("no leader"),
        RegisterQuery.CompareAndSet set when OriginRegister.Parse(set.Value).Active is not null && !NamesPrimaries => new RegisterOutcome.Unavailable("held"),
        RegisterQuery.CompareAndSet set => _registers[set.Name] = new RegisterOutcome.Value(set.Revision + 1, set.Value),
        _ => _registers.GetValueOrDefault(query.Name) ?? new RegisterOutcome.Value(0, null),
    };
}
