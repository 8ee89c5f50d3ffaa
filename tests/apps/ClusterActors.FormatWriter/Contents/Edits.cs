using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Fill(int Count) : IRoomCall;

public sealed record Edit(long Replaced, long Erased) : IRoomCall;

[Room("forum")]
public sealed class ForumRoom : Room<bool>
{
    public void Handle(Fill call)
    {
        for (var count = 0; count < call.Count; count++)
            History.Append(Line.Of(History.Last + 1));
    }

    public void Handle(Edit call)
    {
        History.Replace(call.Replaced, new Line("replaced"));
        History.Erase(call.Erased);
    }

    protected override bool Initial() => false;
}

/// <summary>Replaced and erased entries of a history, in a segment and in the record.</summary>
public sealed class Edits : Content
{
    public override Task WriteBeforeStopAsync(WritingNode node) => node.Room<ForumRoom>("edited").CallAsync(new Fill(70));

    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<ForumRoom>("edited").CallAsync(new Edit(Replaced: 3, Erased: 4));
        await node.Room<ForumRoom>("edited").CallAsync(new Edit(Replaced: 68, Erased: 69));
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ForumRoom>();
}
