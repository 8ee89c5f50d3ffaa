public sealed class AnswerJob(IChatClient model) : IRoomJob<Ask>
{
    public async Task RunAsync(Ask ask, RoomJobContext job, CancellationToken cancel)
    {
        var lines = (await job.Room.ReadHistoryAsync<Line>(cancellation: cancel)).Reverse().Select(entry => entry.Value).Where(line => line.Role != "error");
        var text = "";
        await foreach (var part in model.GetStreamingResponseAsync(lines.Select(line => new ChatMessage(new(line.Role), line.Text)), null, cancel))
            await job.Room.CallAsync(new Draft(text += part.Text), cancel);
        await job.Room.CallAsync(new Finish(new("assistant", text)), cancel);
    }
}
