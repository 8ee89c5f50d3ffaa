using System.Globalization;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Converts the replies of managers. A refusal throws <see cref="RequestRefusedException"/>, and an invalid reply
/// <see cref="LinkException"/>.
/// </summary>
internal static class Replies
{
    /// <summary>Reads a reply to action 0.</summary>
    public static WorkerAllocation ReadAllocation(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        if (answer.IsCshBBrain)
            return new WorkerAllocation { Worker = Worker(answer.Reply), Manager = answer.Manager };
        if (!AllocationReply.TryRead(answer.Reply, out var allocation, out var reason))
            throw Unreadable(reason);
        return new WorkerAllocation
        {
            Worker = new ServerAddress(allocation!.Ip, allocation.Port),
            Url = allocation.Url is { } url ? new Uri(url) : null,
            Manager = answer.Manager,
            Node = allocation.Node,
            Lease = allocation.Lease,
            ExpiresIn = TimeSpan.FromSeconds(allocation.ExpiresSeconds),
            Epoch = allocation.Epoch,
            Explanation = allocation.Explain ?? [],
        };
    }

    /// <summary>Reads a reply to action 9.</summary>
    public static ViewReply ReadView(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return ViewReply.TryRead(answer.Reply, out var view, out var reason) ? view! : throw Unreadable(reason);
    }

    public static Protocol.Rooms.RoomsView ReadRooms(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return Protocol.Rooms.RoomsView.Read(answer.Reply) ?? throw Unreadable("rooms is missing or malformed");
    }

    public static Protocol.Rooms.JobsView ReadJobs(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return Protocol.Rooms.JobsView.Read(answer.Reply) ?? throw Unreadable("jobs is missing or malformed");
    }

    public static Protocol.Rooms.ProjectionsView ReadProjections(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return Protocol.Rooms.ProjectionsView.Read(answer.Reply) ?? throw Unreadable("projections is missing or malformed");
    }

    public static Protocol.Activity.ActivityView ReadActivity(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return Protocol.Activity.ActivityView.Read(answer.Reply) ?? throw Unreadable("activity is missing or malformed");
    }

    /// <summary>Reads a reply to a command. Missing or malformed values are treated as unknown.</summary>
    public static CommandOutcome ReadOutcome(ManagerReply answer, CommandRequest request)
    {
        ThrowIfRefused(answer);
        var reply = answer.Reply;
        return new CommandOutcome
        {
            Node = request.Node!,
            Command = request.Command,
            Seq = request.Seq!,
            Manager = answer.Manager,
            Before = reply.Find("before"),
            After = reply.Find("after"),
            Took = Milliseconds(reply.Find("took")),
            Clients = Count(reply.Find("clients")),
            Closed = Count(reply.Find("closed")),
            Finishing = Count(reply.Find("finishing")) ?? 0,
            Answer = reply.Find("content"),
            Entries = Count(reply.Find("entries")),
            AllEntries = Count(reply.Find("all")),
            Missing = KeyList.TryParse(reply.Find("missing") ?? "", out var missing, out _) ? missing : null,
            HasMore = reply.Find("more") == "1",
            IsKept = reply.Find("kept") != "0",
        };
    }

    /// <summary>Reads a reply to action 12.</summary>
    public static ClientPage ReadClients(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return ClientPage.TryRead(answer.Reply, out var page, out var reason) ? page! : throw Unreadable(reason);
    }

    /// <summary>Reads a reply to action 6, which must identify the new leader.</summary>
    public static AuthorityOutcome ReadHandover(ManagerReply answer) => ReadAuthority(answer) switch
    {
        { Node: null } => throw Unreadable("the leader's id is missing"),
        { Address: null } => throw Unreadable("the leader's address is missing"),
        { Epoch: null } => throw Unreadable("the epoch is missing"),
        var outcome => outcome,
    };

    /// <summary>Reads a reply to action 110.</summary>
    public static IReadOnlyList<string> ReadVoters(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        return answer.Reply.Find("voters")?.Split(',') ?? throw Unreadable("the voters are missing");
    }

    /// <summary>Reads a reply to action 6, 71 or 72. Missing or malformed values are treated as unknown.</summary>
    public static AuthorityOutcome ReadAuthority(ManagerReply answer)
    {
        ThrowIfRefused(answer);
        var reply = answer.Reply;
        long? epoch = long.TryParse(reply.Find("epoch"), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
        return new AuthorityOutcome(
            reply.Find("node") is { Length: > 0 } node ? node : null, Address(reply), epoch, Milliseconds(reply.Find("took")));
    }

    /// <summary>
    /// Returns the <c>ip</c> and <c>port</c> of a reply, or <see langword="null"/> if either is missing or invalid.
    /// </summary>
    public static ServerAddress? Address(Reply reply) =>
        reply.Find("ip") is { Length: > 0 } ip
        && int.TryParse(reply.Find("port"), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
        && port is > 0 and <= 65535
            ? new ServerAddress(ip, port)
            : null;

    public static RequestRefusedException Refusal(ManagerReply answer) =>
        new(answer.Manager, answer.Reply.Code!, Explain(answer.Reply), AllocationReply.ReadExplanation(answer.Reply));

    // An unknown action number means nothing to a user, so add the likely cause.
    private static string Explain(Reply reply) =>
        reply is { Code: FailureCode.UnknownAction, Msg: { } msg } && msg.StartsWith("action ", StringComparison.Ordinal)
            && msg.EndsWith(" is not known here", StringComparison.Ordinal)
            ? $"{msg}: the manager or the worker runs an older version that does not support this"
            : reply.Msg ?? "";

    private static void ThrowIfRefused(ManagerReply answer)
    {
        if (!answer.Reply.IsDone)
            throw Refusal(answer);
    }

    private static ServerAddress Worker(Reply reply) =>
        reply.Find("ip") is { } ip && int.TryParse(reply.Find("port"), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? new ServerAddress(ip, port)
            : throw Unreadable("it names no worker");

    private static int? Count(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;

    private static TimeSpan? Milliseconds(string? text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var time) && time < TimeSpan.MaxValue.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(time)
            : null;

    private static LinkException Unreadable(string? reason) => new($"sent a reply that cannot be read: {reason}");
}
