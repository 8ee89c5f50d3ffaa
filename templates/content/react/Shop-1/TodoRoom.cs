using System.ComponentModel.DataAnnotations;
using ClusterActors.Rooms;

public sealed record TodoList(int LastId);
public sealed record Todo(int Id, string Title, bool IsDone);

public sealed record AddTodo([Required, MaxLength(200)] string Title) : IRoomCall<int>;
public sealed record SetDone(int Id, bool IsDone) : IRoomCall;
public sealed record FindTodos(bool IncludeDone, [Range(1, 1000)] int Limit) : IRoomQuery<Todo[]>;

/// <summary>The tasks of one user. It handles one call at a time, and saves the state and the rows of a call together.</summary>
[Room("todos")]
public sealed class TodoRoom : Room<TodoList>
{
    [RoomTable("todos")]
    private readonly RoomTable<Todo> _todos = new();

    protected override TodoList Initial() => new(LastId: 0);

    public int Handle(AddTodo add)
    {
        var id = State.LastId + 1;
        Save(new TodoList(id));
        _todos.Put($"{id}", new Todo(id, add.Title, IsDone: false));
        return id;
    }

    public void Handle(SetDone set)
    {
        var todo = _todos.GetValueOrDefault($"{set.Id}") ?? throw Refuse($"There is no task {set.Id}.");
        _todos.Put($"{set.Id}", todo with { IsDone = set.IsDone });
    }

    // While a page watches this query, it runs again after each change that can affect its result.
    public Todo[] Handle(FindTodos find) =>
        [.. _todos.Where(todo => find.IncludeDone || !todo.IsDone).OrderByDescending(todo => todo.Id).Take(find.Limit)];
}
