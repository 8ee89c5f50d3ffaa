using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Rooms;

namespace Kanban;

/// <summary>The state and the view of a board. Columns hold only ids, so a move sends few bytes to the pages.</summary>
public sealed record Board(
    string Title, string Owner, ImmutableList<string> Members, ImmutableList<Column> Columns, ImmutableDictionary<string, Card> Cards);

public sealed record Column(string Name, ImmutableList<string> Cards);

public sealed record Card(string Title, string Notes);

/// <summary>An entry of a board's history.</summary>
public sealed record Comment(string Author, string Text, DateTimeOffset At);

public sealed record BoardLink(string Id, string Title, string Owner);

/// <summary>What one user sees of a tenant.</summary>
public sealed record Team(string User, ImmutableList<BoardLink> Boards);

/// <summary>An id that the page chooses, so that it can show a new card before the room has replied.</summary>
public sealed class IdAttribute() : RegularExpressionAttribute(@"^[0-9a-f]{16}\z");

public sealed record CreateBoard([Required, Id] string Id, [Required, MaxLength(60)] string Title) : IRoomCall;

/// <summary>Gives a new board its title and its owner. The team's room sends it, and pages cannot.</summary>
public sealed record OpenBoard(string Title, string Owner) : IRoomCall;

public sealed record AddCard([Required, Id] string Id, string Column, [Required, MaxLength(200)] string Title) : IRoomCall;

public sealed record EditCard(string Id, [Required, MaxLength(200)] string Title, [MaxLength(4000)] string Notes) : IRoomCall;

/// <summary>Puts a card before another one. If the column does not have that card, it goes to the end.</summary>
public sealed record MoveCard(string Id, string Column, string? Before) : IRoomCall;

public sealed record RemoveCard(string Id) : IRoomCall;

public sealed record AddMember([Required, RegularExpression(DemoLogin.UserPattern)] string User) : IRoomCall;

public sealed record RemoveMember(string User) : IRoomCall;

public sealed record AddComment([Required, MaxLength(1000)] string Text) : IRoomCall;
