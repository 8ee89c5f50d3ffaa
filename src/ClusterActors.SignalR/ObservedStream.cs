using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.SignalR;

/// <summary>Wraps the stream that a hub method has returned, to learn of its items and its end. A hub filter sees only the return.</summary>
internal abstract class ObservedStream
{
    private sealed class Reader<T>(ChannelReader<T> inner, ObservedStream stream) : ChannelReader<T>
    {
        public override Task Completion => inner.Completion;

        public override bool TryRead(out T item)
        {
            if (!inner.TryRead(out item!))
                return false;
            stream.OnItem();
            return true;
        }

        public override async ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default)
        {
            var hasMore = false;
            try
            {
                return hasMore = await inner.WaitToReadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                if (!stream.OnFailure(failure, cancellationToken.IsCancellationRequested))
                    throw;
                return false;
            }
            finally
            {
                if (!hasMore)
                    stream.OnEnd(cancellationToken.IsCancellationRequested);
            }
        }
    }

    /// <summary>An observer never blocks, so the stream of a watch stays one.</summary>
    private sealed class WatchItems<T>(IAsyncEnumerable<T> items, IRoomStream watch) : IAsyncEnumerable<T>, IRoomStream
    {
        public void ResumeInline() => watch.ResumeInline();

        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) => items.GetAsyncEnumerator(cancellationToken);
    }

    private static readonly ConcurrentDictionary<Type, Func<ObservedStream, object?, object>?> Wrappers = new();

    /// <summary>An item that follows those of an enumerable, also after a failure that <see cref="OnFailure"/> has handled.</summary>
    protected virtual object? LastItem => null;

    /// <summary>Returns the function that wraps the result of a hub method, or null if that is no stream. It makes an empty stream of null.</summary>
    public static Func<ObservedStream, object?, object>? WrapperOf(MethodInfo method) => Wrappers.GetOrAdd(method.ReturnType, CreateWrapper);

    /// <summary>Returns whether SignalR treats a result or a parameter of this type as a stream.</summary>
    public static bool IsStream(Type type) => Wrappers.GetOrAdd(type, CreateWrapper) is not null;

    /// <summary>Returns whether a hub method returns or receives a stream, so that its client decides how long it takes.</summary>
    public static bool HasStream(MethodInfo method) => IsStream(method.ReturnType) || method.GetParameters().Any(each => IsStream(each.ParameterType));

    protected virtual void OnItem()
    {
    }

    /// <summary>Called if the stream throws, before <see cref="OnEnd"/>.</summary>
    /// <returns>Whether the stream ends as if it were complete.</returns>
    protected abstract bool OnFailure(Exception failure, bool isCanceled);

    /// <summary>Called when the stream has ended in any way.</summary>
    protected abstract void OnEnd(bool isCanceled);

    private static Func<ObservedStream, object?, object>? CreateWrapper(Type result)
    {
        if (Is(result, typeof(Task<>)) || Is(result, typeof(ValueTask<>)))
            result = result.GenericTypeArguments[0];
        var reader = result;
        while (reader is not null && !Is(reader, typeof(ChannelReader<>)))
            reader = reader.BaseType;
        var (type, wrapper) = reader is not null
            ? (reader, nameof(WrapChannel))
            : (result.GetInterfaces().Prepend(result).FirstOrDefault(each => Is(each, typeof(IAsyncEnumerable<>))), nameof(WrapEnumerable));
        return type is null
            ? null
            : typeof(ObservedStream).GetMethod(wrapper, BindingFlags.NonPublic | BindingFlags.Instance)!
                .MakeGenericMethod(type.GenericTypeArguments).CreateDelegate<Func<ObservedStream, object?, object>>();

        static bool Is(Type type, Type open) => type.IsGenericType && type.GetGenericTypeDefinition() == open;
    }

    private Reader<T> WrapChannel<T>(object? result)
    {
        if (result is not null)
            return new Reader<T>((ChannelReader<T>)result, this);
        var empty = Channel.CreateBounded<T>(1);
        empty.Writer.Complete();
        return new Reader<T>(empty.Reader, this);
    }

    private IAsyncEnumerable<T> WrapEnumerable<T>(object? result) => result switch
    {
        null => ReadAsync(AsyncEnumerable.Empty<T>()),
        IRoomStream watch => new WatchItems<T>(ReadAsync((IAsyncEnumerable<T>)result), watch),
        _ => ReadAsync((IAsyncEnumerable<T>)result),
    };

    private async IAsyncEnumerable<T> ReadAsync<T>(IAsyncEnumerable<T> source, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        try
        {
            await using var items = source.WithCancellation(cancellation).ConfigureAwait(false).GetAsyncEnumerator();
            while (true)
            {
                try
                {
                    if (!await items.MoveNextAsync())
                        break;
                }
                catch (Exception failure)
                {
                    if (!OnFailure(failure, cancellation.IsCancellationRequested))
                        throw;
                    break;
                }

                OnItem();
                yield return items.Current;
            }
        }
        finally
        {
            OnEnd(cancellation.IsCancellationRequested);
        }

        if (!cancellation.IsCancellationRequested && LastItem is { } last)
            yield return (T)last;
    }
}
