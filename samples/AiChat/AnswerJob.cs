using ClusterActors.Rooms;
using Microsoft.Extensions.AI;

/// <summary>
/// Streams the model's answer into a chat. It runs beside the room, which stays free for other calls. After a crash or a
/// failure, it runs again from the start.
/// </summary>
public sealed class AnswerJob(IChatClient model, IConfiguration settings) : IRoomJob<Ask>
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

        // A long answer may take its time, as long as the model keeps writing.
        var maxSilence = settings.GetValue("Model:MaxSilence", TimeSpan.FromMinutes(1));
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        silence.CancelAfter(maxSilence);

        var answer = "";
        ChatFinishReason? ending = null;
        try
        {
            await foreach (var part in model.GetStreamingResponseAsync(conversation, cancellationToken: silence.Token))
            {
                answer += part.Text;
                ending ??= part.FinishReason;
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                await job.Room.CallAsync(new Draft(answer), cancel);
                silence.CancelAfter(maxSilence);
            }
        }
        catch (Exception) when (silence.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new PermanentJobException($"The model has sent nothing for {maxSilence.TotalSeconds} s.");
        }

        // A stream can end without an error in the middle of an answer. The next attempt starts again.
        if (ending is null || string.IsNullOrWhiteSpace(answer))
            throw new InvalidOperationException($"The model's answer is incomplete. It has {answer.Length} characters, and the finish reason '{ending}'.");
        await job.Room.CallAsync(new Finish(answer, IsCut: ending != ChatFinishReason.Stop), cancel);
    }
}
