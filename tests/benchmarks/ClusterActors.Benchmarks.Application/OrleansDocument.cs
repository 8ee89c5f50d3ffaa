namespace ClusterActors.Benchmarks.Application;

public interface IDocumentGrain : IGrainWithStringKey
{
    Task<string> Read();

    Task Write(string text);
}

[GenerateSerializer]
public sealed class DocumentState
{
    [Id(0)]
    public string Text { get; set; } = "";
}

public sealed class DocumentGrain([PersistentState("document")] IPersistentState<DocumentState> stored) : Grain, IDocumentGrain
{
    public Task<string> Read() => Task.FromResult(stored.State.Text);

    public Task Write(string text)
    {
        stored.State.Text = text;
        return stored.WriteStateAsync();
    }
}
