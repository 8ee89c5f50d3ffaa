using ClusterActors.Rooms;
using ClusterActors.Testing;

public sealed class TodoRoomTests
{
    [Fact]
    public async Task Tasks_survive_a_restart_and_the_query_can_leave_out_those_that_are_done()
    {
        await using var room = TestRoom.Start<TodoRoom>();
        var milk = await room.CallAsync(new AddTodo("Buy milk"));
        var bike = await room.CallAsync(new AddTodo("Repair the bike"));
        await room.CallAsync(new SetDone(milk, IsDone: true));

        await room.RestartAsync();

        Assert.Equal([new Todo(bike, "Repair the bike", IsDone: false)], await room.CallAsync(new FindTodos(IncludeDone: false, Limit: 10)));
        Assert.Equal([bike, milk], (await room.CallAsync(new FindTodos(IncludeDone: true, Limit: 10))).Select(todo => todo.Id));
    }

    [Fact]
    public async Task A_task_that_does_not_exist_cannot_be_done()
    {
        await using var room = TestRoom.Start<TodoRoom>();

        var refusal = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new SetDone(7, IsDone: true)));

        Assert.Equal("There is no task 7.", refusal.Message);
    }
}
