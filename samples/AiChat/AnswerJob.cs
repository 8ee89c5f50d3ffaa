using ClusterActors.Rooms;
using Microsoft.Extensions.AI;

/// <summary>
/// Streams the model's answer into a chat. It runs beside the room, which stays free for other calls. After a crash or a
/// failure, it runs again from the start.
/// </summary>
public sealed class AnswerJob(IChatClient model) : IRoomJob<Ask>
{
    public async Task RunAsync(Ask input, RoomJobContext job, CancellationToken cancel)
    {
        // The question is already the newest line of the history.
        var newestFirst = await job.Room.ReadHistoryAsync<Line>(cancellation: cancel);
        var conversation = newestFirst
            .Reverse()
            .Select(entry => entry.Value)
            .Where(line => line.Role != Roles.Error)
            .Select(line => new ChatMessage(new ChatRole(line.Role), line.Text));

        var answer = "";
        await foreach (var part in model.GetStreamingResponseAsync(conversation, cancellationToken: cancel))
        {
            answer += part.Text;
            await job.Room.CallAsync(new Draft(answer), cancel);
        }

        await job.Room.CallAsync(new Finish(new Line(Roles.Assistant, answer)), cancel);
    }
}
