public sealed record Line(string Role, string Text);
public sealed record ChatView(string? Model, string Draft);
public sealed record Ask(string Text) : IRoomCall;
public sealed record Draft(string Text) : IRoomCall;
public sealed record Finish(Line Answer) : IRoomCall;

[Room("ai-chat")]
public sealed class ChatRoom(IConfiguration settings) : Room<bool>, IRoomView<ChatView>
{
    private string _draft = ""; // shown, but not saved

    public ChatView View(string? viewer) => new(settings["Model:Name"], _draft);
    public void Handle(Draft draft) => _draft = draft.Text;

    public void Handle(Ask ask)
    {
        if (Jobs.IsActive("answer"))
            throw Refuse("Wait until this answer is complete.");
        History.Append(new Line("user", ask.Text));
        Jobs.Start("answer", ask);
    }

    public void Handle(Finish finish)
    {
        History.Append(finish.Answer);
        Jobs.Stop("answer"); // in the same write, so the answer is added once
        _draft = "";
    }

    protected override bool Initial() => false;
    protected override async ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel) =>
        Handle(new Finish(new("error", "The model did not answer. Please ask again.")));
}
