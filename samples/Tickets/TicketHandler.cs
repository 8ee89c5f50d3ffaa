using Akka.Actor;
using ClusterActors;
using ClusterActors.Actors.Worker;

namespace Tickets;

/// <summary>Passes each client's commands to the actors, wherever they run.</summary>
public sealed class TicketHandler(IFleetActor<Desk> desks, IFleetActor<Board> board) : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        try
        {
            client.Send(message.Text.Split(' ') switch
            {
                ["take", { Length: > 0 and <= 64 } desk] => Describe(await desks.AskAsync<Ticket>(new TakeTicket(desk), cancellation)),
                ["board"] => await board.AskAsync<string>(new ReadBoard(), cancellation),
                _ => "Commands: take DESK, or board",
            });
        }
        catch (Exception failure) when (failure is AskTimeoutException or TimeoutException)
        {
            // Akka.NET delivers a message at most once, so it can be lost while an actor moves.
            client.Send("No reply. Try again.");
        }
    }

    private static string Describe(Ticket ticket) => $"Ticket {ticket.Number} for {ticket.Desk}, from {ticket.Node}";
}
