using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

/// <summary>Stands in for a model, so that the sample runs without an account. It types the same answer to every question.</summary>
public sealed class ScriptedModel(string script) : IChatClient
{
    private static readonly TimeSpan TimePerLetter = TimeSpan.FromMilliseconds(25);

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var pace = new PeriodicTimer(TimePerLetter);
        foreach (var letter in script)
        {
            await pace.WaitForNextTickAsync(cancellationToken);
            yield return new ChatResponseUpdate(ChatRole.Assistant, letter.ToString());
        }

        yield return new ChatResponseUpdate { FinishReason = ChatFinishReason.Stop };
    }

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("The scripted model only streams its answer.");

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose()
    {
    }
}
