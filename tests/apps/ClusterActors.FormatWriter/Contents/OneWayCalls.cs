using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Post(string Text) : IRoomCall;

public sealed record Deliver(string Text) : IRoomCall;

public sealed record GetLetters : IRoomCall<string[]>;

[Room("mailbox")]
public sealed class MailboxRoom(Effects effects) : Room<string[]>
{
    public void Handle(Post call) => Send<MailboxRoom>("receiver", new Deliver(call.Text));

    public void Handle(Deliver call)
    {
        effects.Add($"letter {call.Text}");
        Save(effects.IsWriter ? throw new InvalidOperationException("The writer accepts no letter.") : [.. State, call.Text]);
    }

    public string[] Handle(GetLetters call) => State;

    protected override string[] Initial() => [];
}

/// <summary>A one-way call that has failed, and one that waits for it.</summary>
public sealed class OneWayCalls : Content
{
    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<MailboxRoom>("sender").CallAsync(new Post("first"));
        await node.Room<MailboxRoom>("sender").CallAsync(new Post("second"));
        await node.Effects.WaitForAsync("letter first");
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<MailboxRoom>();
}
