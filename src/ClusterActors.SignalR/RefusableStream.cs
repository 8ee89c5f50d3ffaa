using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR;

/// <summary>A client's invocation of a stream. A room's refusal ends the stream without an exception, and is kept for its completion message.</summary>
/// <param name="invocationId">The id that the client has chosen.</param>
/// <param name="limit">Counts it from the call of the hub method to the end of its items.</param>
internal sealed class RefusableStream(string invocationId, StreamLimit limit)
{
    private sealed class Reader<T>(ChannelReader<T> inner, RefusableStream stream) : ChannelReader<T>
    {
        public override Task Completion => inner.Completion;

        public override bool TryRead(out T item) => inner.TryRead(out item!);

        public override async ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default)
        {
            var hasMore = false;
            try
            {
                return hasMore = await inner.WaitToReadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
            {
                stream.Refusal = refusal;
                return false;
            }
            finally
            {
                if (!hasMore)
                    stream.Close();
            }
        }
    }

    private static readonly AsyncLocal<RefusableStream?> Ambient = new();
    private static readonly ConcurrentDictionary<Type, Func<RefusableStream, object?, object>?> Wrappers = new();

    /// <summary>
    /// The stream that a connection has parsed last. It flows from there to the hub's filters and to the code that writes the
    /// completion. SignalR itself does not tell a filter the invocation id.
    /// </summary>
    public static RefusableStream? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public string InvocationId => invocationId;

    public RoomException? Refusal { get; set; }

    /// <summary>Returns the function that wraps the result of a hub method, or null if that is no stream. It makes an empty stream of null.</summary>
    public static Func<RefusableStream, object?, object>? WrapperOf(MethodInfo method) => Wrappers.GetOrAdd(method.ReturnType, CreateWrapper);

    /// <inheritdoc cref="StreamLimit.Open"/>
    public void Open() => limit.Open(this);

    public void Close() => limit.Close(this);

    private static Func<RefusableStream, object?, object>? CreateWrapper(Type result)
    {
        if (Is(result, typeof(Task<>)) || Is(result, typeof(ValueTask<>)))
            result = result.GenericTypeArguments[0];
        var (type, wrapper) = Is(result, typeof(ChannelReader<>))
            ? (result, nameof(WrapChannel))
            : (result.GetInterfaces().Prepend(result).FirstOrDefault(each => Is(each, typeof(IAsyncEnumerable<>))), nameof(WrapEnumerable));
        return type is null
            ? null
            : typeof(RefusableStream).GetMethod(wrapper, BindingFlags.NonPublic | BindingFlags.Instance)!
                .MakeGenericMethod(type.GenericTypeArguments).CreateDelegate<Func<RefusableStream, object?, object>>();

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

    private IAsyncEnumerable<T> WrapEnumerable<T>(object? result) => result is null ? AsyncEnumerable.Empty<T>() : ReadAsync((IAsyncEnumerable<T>)result);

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
                        yield break;
                }
                catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
                {
                    Refusal = refusal;
                    yield break;
                }

                yield return items.Current;
            }
        }
        finally
        {
            Close();
        }
    }
}
