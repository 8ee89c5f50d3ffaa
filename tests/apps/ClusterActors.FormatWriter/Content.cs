using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter;

/// <summary>One kind of stored data. The tests load the same rooms, so their states and calls must stay readable.</summary>
public abstract class Content
{
    /// <summary>The contents that were compiled for this release.</summary>
    public static IReadOnlyList<Content> All { get; } =
    [
        .. typeof(Content).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Content))).OrderBy(type => type.Name, StringComparer.Ordinal)
            .Select(type => (Content)Activator.CreateInstance(type)!),
    ];

    /// <summary>Registers the application of the writer and of the tests.</summary>
    public static void AddAll(IServiceCollection services, Effects effects)
    {
        services.AddSingleton(effects);
        foreach (var content in All)
            content.AddTo(services);
    }

    public virtual Task WriteBeforeStopAsync(WritingNode node) => Task.CompletedTask;

    public virtual Task WriteBeforeCrashAsync(WritingNode node) => Task.CompletedTask;

    protected virtual void AddTo(IServiceCollection services)
    {
    }
}
