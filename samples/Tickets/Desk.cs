using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Worker;

namespace Tickets;

public sealed record TakeTicket(string Desk);

public sealed record Ticket(string Desk, int Number, string Node);

public sealed record ReadBoard;

/// <summary>A sharded actor: one per desk in the whole fleet. It numbers its tickets in memory, so it starts over when it moves.</summary>
public sealed class Desk : ReceiveActor
{
    private int _last;

    public Desk(string name, IBusinessHost host, IRequiredActor<Board> board) => Receive<TakeTicket>(_ =>
    {
        var ticket = new Ticket(name, ++_last, host.Node);
        board.ActorRef.Tell(ticket);
        Sender.Tell(ticket);
    });
}

/// <summary>A singleton: one in the whole fleet. It shows the newest ticket of all desks.</summary>
public sealed class Board : ReceiveActor
{
    private string _newest = "no ticket yet";

    public Board(IBusinessHost host)
    {
        Receive<Ticket>(ticket => _newest = $"{ticket.Desk} {ticket.Number}");
        Receive<ReadBoard>(_ => Sender.Tell($"The board on {host.Node} shows: {_newest}"));
    }
}
