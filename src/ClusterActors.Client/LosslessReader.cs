using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;

namespace ClusterActors.Client;

/// <summary>The reader of a bounded channel, for callers that may cancel <see cref="ChannelReader{T}.ReadAsync"/>.</summary>
/// <remarks>
/// In .NET 10, such a channel can pass an item to a read that has just been cancelled, and so lose it (dotnet/runtime issue 132094). The
/// inherited method waits first, and then takes the item.
/// </remarks>
internal sealed class LosslessReader<T>(ChannelReader<T> inner) : ChannelReader<T>
{
    public override Task Completion => inner.Completion;

    public override bool CanCount => inner.CanCount;

    public override int Count => inner.Count;

    public override bool CanPeek => inner.CanPeek;

    public override bool TryPeek([MaybeNullWhen(false)] out T item) => inner.TryPeek(out item);

    public override bool TryRead([MaybeNullWhen(false)] out T item) => inner.TryRead(out item);

    public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) => inner.WaitToReadAsync(cancellationToken);
}
