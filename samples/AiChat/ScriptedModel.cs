public sealed class ScriptedModel(string script) : IChatClient
{
    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> chat, ChatOptions? options, [EnumeratorCancellation] CancellationToken cancel)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        for (var i = 0; i < script.Length && await pace.WaitForNextTickAsync(cancel); i++)
            yield return new(ChatRole.Assistant, $"{script[i]}");
    }

    public Task<ChatResponse> GetResponseAsync(IEnumerable<ChatMessage> chat, ChatOptions? options, CancellationToken _) => throw new NotSupportedException();
    public object? GetService(Type type, object? key) => null;
    public void Dispose() { }
}
