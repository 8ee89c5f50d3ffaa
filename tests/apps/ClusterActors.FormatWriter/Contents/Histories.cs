using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Line(string Text)
{
    public static Line Of(long number) => new($"line {number}, grüße");
}

public sealed record Append(int Count, int? Keep = null) : IRoomCall;

[Room("chat")]
public sealed class ChatRoom : Room<bool>
{
    public void Handle(Append call)
    {
        if (call.Keep is not null)
            History.Keep(call.Keep);
        for (var count = 0; count < call.Count; count++)
            History.Append(Line.Of(History.Last + 1));
    }

    protected override bool Initial() => false;
}

/// <summary>Histories with entries in segments and in the record. One of them is trimmed.</summary>
public sealed class Histories : Content
{
    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        await node.Room<ChatRoom>("whole").CallAsync(new Append(140));
        await node.Room<ChatRoom>("trimmed").CallAsync(new Append(200, Keep: 100));
    }

    public override Task WriteBeforeCrashAsync(WritingNode node) => node.Room<ChatRoom>("whole").CallAsync(new Append(10));

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ChatRoom>();
}
