using ClusterActors.Rooms;

/// <summary>One chat. Its history has the finished lines, and its view has the answer that is being written.</summary>
/// <remarks>Its state is whether a question is waiting for its answer.</remarks>
[Room("ai-chat")]
public sealed class ChatRoom(IConfiguration settings) : Room<bool>, IRoomView<ChatView>
{
    private const string JobName = "answer";

    // The draft is shown but not saved. After a crash, the job starts the answer again.
    private string _draft = "";

    public ChatView View(string? viewer) => new(settings["Model:Name"], _draft, IsAnswering: State);

    public void Handle(Ask ask)
    {
        if (Jobs.IsActive(JobName))
            throw Refuse("Wait until this answer is complete.");

        // These changes are saved in one write, so no question is left without a job that answers it.
        Save(true);
        History.Append(new Line(Roles.User, ask.Text));
        Jobs.Start(JobName, ask);
    }

    public void Handle(StopAnswer stop)
    {
        if (State)
            EndAnswer(new Line(Roles.Error, "The answer was stopped."));
    }

    public void Handle(Erase erase)
    {
        // The job has a copy of its question until it ends.
        if (Jobs.IsActive(JobName))
            throw Refuse("Wait until this answer is complete.");
        History.Erase(erase.Number);
    }

    public void Handle(Draft draft) => _draft = draft.Text;

    public void Handle(Finish finish)
    {
        EndAnswer(new Line(Roles.Assistant, finish.Text));
        if (finish.IsCut)
            History.Append(new Line(Roles.Error, "The model has cut this answer short."));
    }

    protected override bool Initial() => false;

    /// <summary>Called after the job's last attempt has failed.</summary>
    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        EndAnswer(new Line(Roles.Error, "The model did not answer. Please ask again."));
        return ValueTask.CompletedTask;
    }

    private void EndAnswer(Line line)
    {
        // The job stops in the same write. A crash after it cannot run the job again and add a second answer.
        Save(false);
        History.Append(line);
        Jobs.Stop(JobName);
        _draft = "";
    }
}
