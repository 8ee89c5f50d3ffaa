using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Failover;

/// <summary>Queries the register of one origin. Only the reply to the latest query counts. Not thread-safe.</summary>
/// <param name="gateway">Forwards queries to the leader.</param>
/// <param name="origin">The origin.</param>
/// <param name="replyTo">Receives the replies.</param>
/// <param name="fleet">The id of the fleet store, for a partition. A register of another store is never used or changed.</param>
internal sealed class RegisterClient(IActorRef gateway, string origin, IActorRef replyTo, string? fleet)
{
    private static readonly RegisterAnswer Foreign = new RegisterAnswer.Unavailable("the register belongs to another fleet store");

    private readonly string _name = OriginRegister.NameOf(origin);
    private long _ticket;

    public void Read() => Ask(new RegisterQuery.Read(++_ticket, _name));

    /// <summary>Sets the register if it still has the given revision.</summary>
    public void Change(long revision, OriginRegister value) =>
        Ask(new RegisterQuery.CompareAndSet(++_ticket, _name, revision, (value with { Fleet = fleet }).Write()));

    /// <summary>Parses the reply to the latest query; null for any other message.</summary>
    public RegisterAnswer? ParseReply(object message)
    {
        if (message is not GatewayEvents.RegisterAnswered answered || answered.Ticket != _ticket)
            return null;
        try
        {
            return answered.Outcome switch
            {
                RegisterOutcome.Value value => Check(new RegisterAnswer.Found(value.Revision, OriginRegister.Parse(value.Text))),
                RegisterOutcome.Conflict conflict => Check(new RegisterAnswer.Conflict(conflict.Revision, OriginRegister.Parse(conflict.Text))),
                RegisterOutcome.Unavailable unavailable => new RegisterAnswer.Unavailable(unavailable.Reason),
            };
        }
        catch (FormatException error)
        {
            return new RegisterAnswer.Unavailable($"this version cannot parse the register {_name}: {error.Message}");
        }
    }

    private RegisterAnswer Check(RegisterAnswer.Found found) => IsOwn(found.Value) ? found : Foreign;

    private RegisterAnswer Check(RegisterAnswer.Conflict conflict) => IsOwn(conflict.Value) ? conflict : Foreign;

    private bool IsOwn(OriginRegister register) => register.Fleet is null || register.Fleet == fleet;

    private void Ask(RegisterQuery query) => gateway.Tell(new GatewayCommands.AskRegister(query), replyTo);
}
